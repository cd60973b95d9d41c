#include "actors/cluster/assembly/host.hpp"
#include "actors/diagnostics/simulation/world.hpp"

// Follows tools/troupe/node_placement, which needs files and sockets.
namespace troupe::actors::simulation {

namespace {

using cluster::component;
using policies::cluster::process_components;

bool same_process(const cluster::cluster_config& a, const cluster::cluster_config& b) {
  return (a.components() & process_components) == (b.components() & process_components);
}

} // namespace

const node_list* world::check_in(std::uint64_t node) const {
  for (const auto& record : *nodes_.at(node).roster) {
    const auto found = nodes_.find(record.id);
    if (record.id == node || !record.has(component::apiserver) || found == nodes_.end()) continue;
    const auto& server = found->second;
    const bool serves = server.process && server.config.runs(component::apiserver) && server.process->ready() &&
                        !server.process->restarts() && !server.process->port()->paused;
    if (serves && !network_.is_cut(node, record.id) && !network_.is_cut(record.id, node)) return server.roster.get();
  }
  return nullptr;
}

bool world::prepare_placement(std::uint64_t node) {
  auto& n = nodes_.at(node);
  const auto wanted = cluster::with_placement(n.config, *n.roster);
  if (wanted.runs(component::apiserver) ? n.certified.has(component::apiserver)
                                        : wanted.control_plane == !n.certified.empty())
    return true;
  const auto* records = check_in(node);
  if (!records) return false;
  remember(*n.roster, *records);
  n.certified = cluster::with_placement(n.config, *n.roster).components() & policies::cluster::trusted_components;
  return true;
}

void world::adopt_placement(std::uint64_t node) {
  auto& n = nodes_.at(node);
  if (const auto* records = check_in(node)) remember(*n.roster, *records);
  if (!prepare_placement(node)) return;
  n.config = cluster::with_placement(n.config, *n.roster);
  n.certified = n.config.components() & policies::cluster::trusted_components;
}

void world::watch_placements() {
  for (auto& [id, n] : nodes_) {
    auto* process = n.process.get();
    if (!process || process->restarts() || process->port()->paused) continue;
    // A node whose trust changed while it was cut off may get no link until it restarts.
    const auto* records = process->linked() ? nullptr : check_in(id);
    const bool outdated = records && !same_process(n.config, cluster::with_placement(n.config, *records));
    if (outdated) remember(*n.roster, *records);
    if ((outdated || process->must_restart()) && prepare_placement(id)) process->stop_for_restart();
  }
}

} // namespace troupe::actors::simulation
