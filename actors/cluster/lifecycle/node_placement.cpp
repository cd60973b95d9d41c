#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/link/transport.hpp"
#include "policies/cluster/lifecycle.hpp"
#include "policies/framework/health/problems/placement_not_applied.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

policies::cluster::assignment assignment_of(const cluster_config& config) {
  return {config.components(), config.disabled_in_cluster, config.generation};
}

/// Gets what the node needs to start with its assigned placement.
task<error_or<>> prepare_placement(node_context context, const cluster_config& current) {
  auto& disk = context.host.disk();
  const auto wanted = assigned_placement(current, disk);
  if (wanted.worker && !current.worker && needs_root(wanted) && !context.host.is_root())
    co_return failure("the kubelet needs root: start this node with sudo, or remove the kubelet from it");
  if (has_credentials_for(wanted, disk)) co_return error_or<>();
  // Every new cluster gets here. An exception would page in 1 MiB of unwind tables.
  if (api_servers(current, false, disk).empty())
    co_return failure("cannot get the credentials for its components: no API server is known");
  try {
    co_await fetch_credentials(context, current);
  } catch (const command_error& error) {
    co_return failure(std::string("cannot get the credentials for its components: ") + error.what());
  }
  // The response also has the newest records.
  if (has_credentials_for(assigned_placement(current, disk), disk)) co_return error_or<>();
  co_return failure("the cluster did not send the credentials");
}

void remove_api_credentials(const cluster_config& config, node_host& host) {
  host.remove_admin_access(config);
  const auto directory = std::filesystem::path(config.data_dir) / "pki";
  for (const auto& name : unwrap(host.disk().list(directory)))
    for (const auto* prefix : {"ca.key", "sa.key", "admin.", "apiserver."})
      if (name.starts_with(prefix)) unwrap(host.disk().remove(directory / name));
}

struct placement_follower final : lifecycle_step {
  placement_follower() : lifecycle_step(health::placement_not_applied) {}

  task<> run(running_node& node) override {
    using policies::cluster::placement_action;
    auto& host = node.context.host;
    const bool requested = node.placement_needs_restart;
    if (node.records == applied && !requested) co_return;
    auto wanted = with_placement(node.config, node.records);
    const auto action = policies::cluster::plan_placement(assignment_of(node.config), assignment_of(wanted), requested);
    if (action != placement_action::restart) {
      if (action == placement_action::save) unwrap(save_instance(wanted, host));
      node.config = std::move(wanted);
      applied = node.records;
      co_return;
    }
    // The links actor has not saved records that came from the registrar.
    if (assigned_placement(node.config, host.disk()).generation < wanted.generation)
      unwrap(update_roster(node.config.data_dir, node.records, host.disk()));
    // Credentials are fetched first, because the cluster may need this process's store to issue them.
    const auto prepared = co_await prepare_placement(node.context, node.config);
    if (!prepared) throw command_error(prepared.error().message());
    node.restart("the placement changed");
  }

  node_list applied;
};

} // namespace

node_list saved_roster(const std::string& data_dir, node_disk& disk) {
  return link::load_nodes(data_dir + "/roster.json", disk).value_or(node_list{});
}

error_or<> update_roster(const std::string& data_dir, const node_list& received, node_disk& disk) {
  const auto nodes = policies::cluster::with_address_hints(received, saved_roster(data_dir, disk));
  return link::save_nodes(data_dir + "/roster.json", nodes, disk);
}

cluster_config assigned_placement(const cluster_config& config, node_disk& disk) {
  const auto nodes = saved_roster(config.data_dir, disk);
  return nodes.empty() ? config : with_placement(config, nodes);
}

bool needs_root(const cluster_config& config) {
  return config.container_runtime().kind != runtime_kind::hollow &&
         config.running().has_any(policies::cluster::worker_components);
}

task<cluster_config> adopt_placement(node_context context, cluster_config saved) {
  auto& host = context.host;
  const auto prepared = co_await prepare_placement(context, saved);
  auto next = assigned_placement(saved, host.disk());
  // The placement step keeps trying.
  if (!prepared && !policies::cluster::fits_same_process(saved.components(), next.components())) next = saved;
  if (next.components() != saved.components())
    spdlog::info("troupe: placement_applied components={}", policies::cluster::to_text(next.components()));
  const auto plan = policies::cluster::plan_adoption(assignment_of(saved), assignment_of(next));
  if (plan.removes_pods) host.remove_pods(saved, /*gracefully=*/true);
  if (!plan.stays_founder) next.founder = false;
  if (plan.initializes_store) unwrap(begin_initialization(next.data_dir, host));
  // The deletion follows the save, so that a crash never leaves a placement without its keys.
  unwrap(save_instance(next, host));
  if (plan.removes_api_credentials) remove_api_credentials(next, host);
  co_return next;
}

step_ptr placement_step() { return std::make_unique<placement_follower>(); }

} // namespace troupe::actors::cluster
