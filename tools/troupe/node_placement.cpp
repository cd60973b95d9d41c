#include "tools/troupe/node_placement.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/runtime/component.hpp"
#include "tools/troupe/admin_kubeconfig.hpp"
#include "tools/troupe/data_directory.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/node_join.hpp"
#include "tools/troupe/removal.hpp"
#include "tools/troupe/saved_state.hpp"
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

using actors::cluster::cluster_config;
using policies::cluster::component;
using policies::cluster::process_components;

bool same_process(const cluster_config& a, const cluster_config& b) {
  return (a.components() & process_components) == (b.components() & process_components);
}

/// Gets what the node needs to start with its assigned placement. Returns what prevents that, or an empty string.
std::string prepare_placement(const cluster_config& current) {
  const auto wanted = assigned_placement(current);
  if (wanted.worker && !current.worker && needs_root(wanted) && ::geteuid() != 0)
    return "the kubelet needs root: start this node with sudo, or remove the kubelet from it";
  if (has_credentials_for(wanted)) return {};
  if (const auto fetched = fetch_credentials(current); !fetched)
    return "cannot get the credentials for its components: " + fetched.error();
  // The response also has the newest records.
  return has_credentials_for(assigned_placement(current)) ? "" : "the cluster did not send the credentials";
}

void remove_kubelet_state(const cluster_config& before) {
  if (actors::runtime::runs_containers(before) && ::geteuid() == 0) actors::runtime::end_containers(before);
  for (const auto& item : clear_machine(before, false))
    spdlog::warn("troupe: could not remove {}", item);
}

tl::expected<void, std::string> remove_api_credentials(const cluster_config& config) {
  if (const auto removed = remove_from_kubeconfig(config.data_dir, config.cluster_id); !removed)
    spdlog::warn("troupe: context_not_removed why=\"{}\"", removed.error());
  return delete_api_credentials(config.data_dir);
}

} // namespace

actors::node_list saved_roster(const std::string& data_dir) {
  return actors::link::load_nodes(data_dir + "/roster.json").value_or(actors::node_list{});
}

cluster_config assigned_placement(const cluster_config& config) {
  const auto nodes = saved_roster(config.data_dir);
  return nodes.empty() ? config : actors::cluster::with_placement(config, nodes);
}

bool needs_root(const cluster_config& config) {
  return config.container_runtime().kind != actors::cluster::runtime_kind::hollow &&
         config.running().has_any(policies::cluster::worker_components);
}

tl::expected<cluster_config, std::string> adopt_placement(const cluster_config& saved) {
  const auto obstacle = prepare_placement(saved);
  auto next = assigned_placement(saved);
  if (!obstacle.empty() && !same_process(saved, next)) next = saved; // The `placement_watch` keeps trying.
  if (next.components() != saved.components())
    spdlog::info("troupe: placement_applied components={}", policies::cluster::to_text(next.components()));
  if (saved.worker && !next.worker) remove_kubelet_state(saved);
  // If the store returns to this node, it must join the existing members instead of creating a new cluster.
  if (!next.components().has(component::store)) next.founder = false;
  if (next.components().has(component::store) && !saved.components().has(component::store))
    if (auto begun = begin_initialization(next.data_dir); !begun) return tl::make_unexpected(begun.error());
  // The deletion follows the save, so that a crash never leaves a placement without its keys.
  auto done = save_instance(next);
  if (done && next.generation > 1 && !next.components().has(component::apiserver)) done = remove_api_credentials(next);
  if (!done) return tl::make_unexpected(done.error());
  return next;
}

bool placement_watch::restart_due(bool requested) {
  constexpr auto retry_interval = std::chrono::seconds(2);
  std::error_code error;
  const auto modified = std::filesystem::last_write_time(running_.data_dir + "/roster.json", error);
  if (std::exchange(roster_time_, modified) == modified && !requested && obstacle_.empty()) return false;
  if (std::chrono::steady_clock::now() < next_attempt_) return false;
  if (auto wanted = assigned_placement(running_); !requested && same_process(running_, wanted)) {
    obstacle_.clear();
    if (describe(wanted) == describe(running_)) return false;
    if (const auto saved = save_instance(wanted))
      running_ = std::move(wanted);
    else
      obstacle_ = saved.error();
    return false;
  }
  auto obstacle = prepare_placement(running_);
  if (obstacle.empty()) return true;
  if (obstacle != obstacle_) spdlog::warn("troupe: placement_postponed why=\"{}\"", obstacle);
  obstacle_ = std::move(obstacle);
  next_attempt_ = std::chrono::steady_clock::now() + retry_interval;
  return false;
}

} // namespace troupe::tools
