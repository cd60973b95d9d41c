#pragma once
#include "policies/text/error.hpp"
#include "storage/backup/restore.hpp"
#include "storage/engine/directory.hpp"
#include <memory>

namespace troupe::actors::cluster {

/// The directory of a shard (`actors::store::open_shard` opens it) while it is filled from a backup.
class restored_store {
public:
  /// `path` must not exist or be empty. `buffer_bytes` is the size of each write buffer and of the cache.
  [[nodiscard]] static error_or<std::unique_ptr<restored_store>>
  create(const std::string& path, storage::backup::restore_config config, std::size_t buffer_bytes = 8 << 20);

  [[nodiscard]] error_or<> add(storage::backup::entry e);
  /// Syncs the store and returns its newest revision. Do not call `add` afterwards.
  [[nodiscard]] error_or<storage::mvcc::revision> complete();

private:
  restored_store(std::string path, storage::engine::directory directory)
      : path_(std::move(path)), directory_(std::move(directory)) {}
  [[nodiscard]] tl::unexpected<error> failed(const std::string& why) const;

  std::string path_;
  storage::engine::directory directory_; ///< outlives the rest
  std::unique_ptr<storage::engine::engine> state_;
  std::unique_ptr<storage::log::raft_log> log_;
  std::optional<storage::backup::restorer> content_;
};

} // namespace troupe::actors::cluster
