#pragma once
#include "actors/cluster/join/context.hpp"
#include "policies/cluster/settings/rollout.hpp"

namespace troupe::actors::cluster {

/// The settings' part of the store, as one read showed it.
struct settings_records {
  policies::stored_settings::rollout current;
  join::registry registry{};
  shards::stored_map shard_map{};
  std::map<std::string, store::mvcc::revision, std::less<>> revisions{}; ///< By key
  std::string unreadable{}; ///< If set, `current` lacks the rollout and must not be used.

  [[nodiscard]] store::mvcc::revision revision_of(std::string_view key) const;
};

/// Marks a host as one whose release does not support stored settings.
void erase_settings_report(store::mvcc::txn_request& txn, std::uint64_t node);

// These throw `join::rejection` or `request_error`.

task<settings_records> read_settings_records(const join::registrar_context& context);
/// Saves the changes in `next`. Returns false if another operation has changed the records first.
task<bool> save_settings_records(const join::registrar_context& context, const settings_records& before,
                                 const policies::stored_settings::rollout& next);
/// Rejects the removal of components from the last host that has one of their host settings.
task<> require_no_lost_settings(const join::registrar_context& context, std::uint64_t node,
                                policies::cluster::component_set removed);
/// Rejects the placement of components on a host whose release would run them without their settings.
task<> require_settings_support(const join::registrar_context& context, std::string node,
                                policies::cluster::component_set added);

} // namespace troupe::actors::cluster
