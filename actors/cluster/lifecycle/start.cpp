#include "actors/cluster/lifecycle/start.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/clock_step.hpp"
#include "actors/cluster/lifecycle/file_repair.hpp"
#include "actors/cluster/lifecycle/key_step.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/lifecycle/settings_start.hpp"
#include "policies/cluster/join/dual_stack.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

void prepare_stores(const cluster_config& config, node_host& host) {
  if (!config.components().has(component::store)) return host.stores().set_aside(config.data_dir);
  if (host.disk().exists(std::filesystem::path(config.data_dir) / initializing_marker)) return;
  if (!store_peers(config, host.disk()).empty()) return; // The node starts, and repairs its replicas.
  auto missing = host.stores().missing_part(config.data_dir);
  if (missing.empty()) missing = host.stores().missing_shard(config);
  if (!missing.empty()) throw command_error(lost_state_text(config, missing, host));
}

/// An older copy of the data directory passes all local checks, but lacks secrets and still trusts dropped keys.
task<> replace_outdated_keys(node_context context, prepared_node& node) {
  auto& disk = context.host.disk();
  std::int64_t reported = 0;
  for (const auto& record : saved_roster(node.config.data_dir, disk))
    if (record.id == node.config.node_id && record.keys) reported = record.keys->running.number;
  if (reported <= node.keys.version.number) co_return;
  try {
    co_await fetch_credentials(context, node.config, reported);
    const saved_files files{node.config.data_dir, disk};
    files.note_repair({"pki/ca.key", "is an older copy"});
  } catch (const command_error& error) {
    // The running node retries, and reports a health problem.
    spdlog::warn("troupe: key_update_postponed why=\"{}\"", error.what());
  }
  node.keys = unwrap(open_pki(node.config, context.host));
}

} // namespace

task<prepared_node> prepare_start(node_context context, cluster_config saved, cluster_config flags) {
  auto& host = context.host;
  start_clock(saved.data_dir, host);
  saved.version = host.version();
  unwrap(choose_node_addresses(saved, flags, host));
  co_await repair_shared_keys(context, saved);
  // During the change to dual-stack, only some API servers know the CIDRs that the flags must match.
  const bool converts = policies::joining::adds_family(settings_of(saved), requested_settings(flags));
  // A server rejects a dropped CA at once, so an unreachable control plane does not delay the start twice.
  const auto catch_up_deadline = context.steady_now() + std::chrono::seconds(1);
  auto in_cluster = co_await check_in(context, saved, converts);
  if (in_cluster.id.empty()) {
    const bool caught_up = co_await catch_up_at_start(context, saved, catch_up_deadline);
    if (caught_up) in_cluster = co_await check_in(context, saved, converts);
  }
  saved.options.edit<check_in_at_start>().has_succeeded = !in_cluster.id.empty();
  unwrap(adopt_network(saved, in_cluster, flags, host));

  prepared_node node;
  node.config = co_await adopt_placement(context, saved);
  co_await adopt_settings(context, node.config, !in_cluster.id.empty());
  prepare_stores(node.config, host);
  node.keys = unwrap(open_pki(node.config, host));
  if (!in_cluster.id.empty() && node.config.runs(component::apiserver)) co_await replace_outdated_keys(context, node);
  co_return node;
}

} // namespace troupe::actors::cluster
