#include "actors/proxy/wireguard/mesh_actor.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/events/annotator.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/framework/health/problems/wireguard_failed.hpp"
#include "policies/proxy/wireguard/mesh.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::wireguard {

namespace {

namespace rules = policies::wireguard;

constexpr caf::timespan device_timeout = std::chrono::seconds(60);

/// Follows Nodes.
using mesh_actor = informer::follower_actor::extend<
    /// The members of the cluster have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

struct mesh_state {
  static inline const char* name = "wireguard";
  using self_pointer = stateful<mesh_state, mesh_actor::base>*;
  explicit mesh_state(self_pointer s) : self(s) {}

  task<> run_round();
  void finish_round(const std::string& reason, const std::string& message);

  self_pointer self;
  device_actor device;
  events::annotator_actor annotator;
  events::node_condition unavailable{"WireGuardUnavailable"};
  api::object_table nodes;
  bool nodes_listed = false;
  node_list records;
  std::string cluster_cidrs;
  rules::mesh mesh{0};
  rules::mesh_plan plan;
  std::string problem;
  actor_timer round_timer{self->core(), "probe_peers", [this] { start_task(run_round()); }};
};

task<> mesh_state::run_round() {
  const auto present = co_await self->request(device, device_timeout, read_atom::value).or_error();
  if (!present) co_return finish_round("DeviceFailed", text_of(present.error()));
  // The peers of the previous process stay until this one knows the cluster.
  if (!nodes_listed || records.empty()) co_return round_timer.start(rules::probe_interval);
  const auto relays = plan.relays;
  const auto key_conflicts = plan.key_conflicts;
  plan = mesh.plan(rules::members_of(records, nodes, cluster_cidrs), *present, self->clock().now().time_since_epoch());
  if (plan.relays != relays) spdlog::info("wireguard: paths_changed relayed_nodes={}", plan.relays.size());
  if (plan.key_conflicts != key_conflicts && !plan.key_conflicts.empty())
    spdlog::warn("wireguard: key_conflict nodes={}", text::join(plan.key_conflicts, ","));
  self->send(annotator, write_atom::value, rules::encode(plan.announced));
  const device_job job{present->peers, plan.peers, plan.probes};
  const auto written = co_await self->request(device, device_timeout, write_atom::value, job).or_error();
  if (!written) co_return finish_round("DeviceFailed", text_of(written.error()));
  if (plan.unreachable.empty()) co_return finish_round("", "");
  finish_round("PodsUnreachable",
               fmt::format("no direct or relayed connection to {}; allow UDP port {} between the nodes",
                           text::join(plan.unreachable, ", "), policies::services::wireguard_port));
}

void mesh_state::finish_round(const std::string& reason, const std::string& message) {
  if (std::exchange(problem, message) != message && !message.empty())
    spdlog::warn("wireguard: unavailable reason={} message=\"{}\"", reason, message);
  unavailable.set(reason, message);
  health::reporter(*self).set(health::wireguard_failed, "", reason == "DeviceFailed" ? message : "");
  round_timer.start(rules::probe_interval);
}

mesh_actor::behavior_type run_mesh(mesh_state::self_pointer self, const directory::directory_actor& directory,
                                   std::uint64_t node_id, const std::string& node_name, const device_actor& device,
                                   const std::string& cluster_cidrs) {
  auto& s = self->state;
  s.mesh = rules::mesh(node_id);
  s.device = device;
  s.cluster_cidrs = cluster_cidrs;
  s.annotator = events::spawn_annotator(*self, directory, {node_name}, rules::announcement_annotation);
  self->link_to(s.device);
  self->link_to(s.annotator);
  const dependencies needs(self, directory);
  needs.follow("nodes");
  needs.subscribe(roles::membership);
  s.unavailable.bind(needs);
  tell_state(self, [&s] {
    api::json::object relays;
    for (const auto& [node, relay] : s.plan.relays)
      relays[node] = relay;
    return api::json::object{{"peers", s.plan.peers.size()},
                             {"connected", s.plan.announced.connected.size()},
                             {"relays", std::move(relays)},
                             {"problem", s.problem}};
  });
  start_task(s.run_round());
  return {[&s](changed_atom, const shared<informer::update>& update) {
            informer::apply(s.nodes, *update);
            s.nodes_listed = true;
          },
          [&s](nodes_atom, const shared<node_list>& records) { s.records = *records; }};
}

} // namespace

any_actor spawn_mesh(caf::local_actor& parent, const directory::directory_actor& directory, std::uint64_t node_id,
                     const std::string& node_name, const device_actor& device, const std::string& cluster_cidrs) {
  return parent.spawn(run_mesh, directory, node_id, node_name, device, cluster_cidrs);
}

} // namespace troupe::actors::wireguard
