#include "actors/diagnostics/simulation/placement_monitor.hpp"
#include "actors/diagnostics/simulation/world.hpp"
#include "policies/cluster/join/placement_invariants.hpp"
#include "policies/framework/invariant.hpp"

namespace troupe::actors::simulation {

void placement_monitor::check(const world& hosts) {
  for (std::uint64_t node = 1; node <= hosts.size(); ++node) {
    const auto* files = hosts.at(node) ? hosts.files(node) : nullptr;
    if (!files || !files->state) continue;
    auto& seen = replicas_[node];
    const auto revision = files->state->current();
    // A repair replaces a replica with an empty one.
    if (seen.life != hosts.life(node) || revision < seen.revision) seen = {.life = hosts.life(node)};
    if (std::exchange(seen.revision, revision) == revision) continue;
    const auto found =
        files->state->range({.keys = storage::mvcc::key_range::prefix(policies::cluster::node_records_prefix)});
    if (!found) continue; // The disk has failed.
    std::vector<std::int64_t> record_revisions;
    record_revisions.reserve(found->kvs.size());
    for (const auto& stored : found->kvs)
      record_revisions.push_back(stored->mod_revision);
    if (std::exchange(seen.record_revisions, record_revisions) == record_revisions) continue;
    std::vector<policies::cluster::node_record> records;
    for (const auto& stored : found->kvs) {
      auto record = policies::cluster::decode_node_record(*stored->value);
      invariant(record.has_value(), "every stored node record is readable");
      records.push_back(std::move(*record));
    }
    policies::joining::check_cluster_change(std::exchange(seen.records, records), records);
  }
}

} // namespace troupe::actors::simulation
