#pragma once
#include "actors/backup/interface/archive.hpp"
#include "policies/volumes/index_record.hpp"
#include <functional>

namespace troupe::actors::backup {

using policies::cluster::backup_entry;
using policies::cluster::backup_list;
using policies::cluster::index_record;

/// The volume backups in a destination, as one lineage sees them. All calls block, and throw a `std::runtime_error`.
struct volume_destination {
  /// Returns the backups of a PVC name, of a namespace if the name is empty, or else all of them, without their health.
  /// Other files in the index add to `warnings`.
  [[nodiscard]] backup_list index(const api::object_key& scope, std::vector<std::string>* warnings = nullptr) const;
  /// Returns the newest backup of each repository.
  [[nodiscard]] backup_list repositories(const api::object_key& scope,
                                         std::vector<std::string>* warnings = nullptr) const;
  /// Like `index`, but lists each repository to find the health.
  [[nodiscard]] backup_list list(const api::object_key& scope, std::vector<std::string>* warnings = nullptr) const;
  /// Returns nothing if the backup's file in the index is missing or damaged.
  [[nodiscard]] std::optional<index_record> record_of(const backup_entry& backup) const;
  /// Is empty if there is no key.
  [[nodiscard]] std::string key_hash() const;
  void require_key() const;
  /// Deletes the repository of `backup`, with all its backups. It must belong to another lineage.
  void remove_repository(const backup_entry& backup) const;

  std::shared_ptr<object_store> store{};
  policies::cluster::backup_lineage lineage{};
  std::string key{};
  api::duration interval{};
  std::size_t retention = 1;
  std::function<api::time_point()> now{};
};

} // namespace troupe::actors::backup
