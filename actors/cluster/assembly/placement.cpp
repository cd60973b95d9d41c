#include "actors/cluster/assembly/placement.hpp"
#include "actors/capacity/monitor.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/interface/placement.hpp"
#include "actors/cluster/settings/host_settings.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/dated.hpp"
#include "actors/framework/types/interface.hpp"
#include "policies/framework/invariant.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

bool needs_restart(const cluster_config& from, const cluster_config& to) {
  using policies::cluster::process_components;
  return (from.components() & process_components) != (to.components() & process_components) ||
         (to.worker && from.disables(component::network) != to.disables(component::network));
}

using local_placement_actor = caf::typed_actor<
    /// The node records have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// The resource types have changed.
    caf::reacts_to<changed_atom, types::type_set>,
    /// The controllers may have been paused or resumed.
    caf::reacts_to<capacity::pause_changed_atom>,
    /// See `placement_actor`.
    caf::replies_to<status_atom>::with<std::uint64_t, std::string>>;

struct placement_state {
  static inline const char* name = "placement";
  using self_pointer = stateful<placement_state, local_placement_actor::base>*;
  explicit placement_state(self_pointer s) : self(s) {}

  void nodes_changed(const node_list& nodes);
  void apply();
  task<> await_settings();
  task<> report(response_promise<std::uint64_t, std::string> promise);

  self_pointer self;
  directory::directory_actor directory;
  placement_config config;
  cluster_config wanted;
  caf::actor supervisor;
  bool restarting = false;
  component_set withheld; ///< These wait for their settings.
  bool awaits_settings = false;
  /// What the supervisor has started
  struct {
    std::uint64_t generation = 0;
    component_set components;
    std::vector<std::string> informers; ///< Their resource types
  } started;
  std::uint64_t applied = 0; ///< The last generation whose informers were seen to have their data
};

void placement_state::nodes_changed(const node_list& nodes) {
  auto next = with_placement(wanted, nodes);
  invariant(next.generation >= wanted.generation, "an outdated roster never reverts a placement");
  if (restarting) return;
  if (needs_restart(config.started_with, next)) {
    spdlog::info("placement: restarting components={}", to_text(next.running()));
    restarting = true;
    if (config.restart) config.restart(nodes);
    return;
  }
  if (next.generation == wanted.generation && next.disabled_in_cluster == wanted.disabled_in_cluster &&
      next.cloud_has_lease == wanted.cloud_has_lease)
    return;
  if (next.running() != wanted.running()) spdlog::info("placement: changed components={}", to_text(next.running()));
  wanted = std::move(next);
  apply();
}

void placement_state::apply() {
  if (!supervisor) return;
  withheld = withheld_components(wanted);
  if (!withheld.empty() && !std::exchange(awaits_settings, true)) start_task(await_settings());
  auto children = config.children(with_current_settings(wanted, withheld));
  decltype(started) next{withheld.empty() ? wanted.generation : 0, wanted.running() - withheld, {}};
  for (const auto& child : children)
    if (child.name.starts_with("informer/")) next.informers.push_back(child.name.substr(child.name.find('/') + 1));
  // If the supervisor fails, its successor gets the children again.
  self->request(supervisor, std::chrono::minutes(1), changed_atom::value, share(std::move(children)))
      .then([this, next] { started = next; },
            [](caf::error& error) { spdlog::warn("placement: not_confirmed why=\"{}\"", text_of(error)); });
}

task<> placement_state::await_settings() {
  constexpr caf::timespan interval = std::chrono::milliseconds(100);
  while (!withheld.empty()) {
    co_await wait_for(self->core(), interval);
    if (withheld_components(wanted) != withheld) apply();
  }
  awaits_settings = false;
}

task<> placement_state::report(response_promise<std::uint64_t, std::string> promise) {
  constexpr caf::timespan timeout = std::chrono::milliseconds(200);
  const directory::client providers(self->core(), directory, timeout);
  const auto checked = started;
  try {
    for (std::size_t i = 0; applied < checked.generation && i < checked.informers.size(); ++i) {
      const auto role = roles::informer_of(checked.informers[i]);
      const auto found = co_await providers.find(role);
      const informer::client cache(self->core(), found, timeout);
      co_await cache.wait_for_revision(0);
    }
    applied = std::max(applied, checked.generation);
  } catch (const request_error& error) {
    spdlog::debug("placement: not_synced why=\"{}\"", error.what());
  }
  // A later generation may have started meanwhile, and another report may have confirmed it.
  invariant(applied <= wanted.generation, "a host confirms only a placement that it has started");
  promise.deliver(applied, to_text(started.components));
}

local_placement_actor::behavior_type placement(placement_state::self_pointer self,
                                               const directory::directory_actor& directory,
                                               const placement_config& config) {
  auto& s = self->state;
  s.directory = directory;
  s.config = config;
  s.wanted = config.started_with;
  const dependencies needs(self, directory);
  needs.subscribe(roles::saved_roster);
  needs.subscribe(roles::controller_pauses);
  needs.bind(roles::component_supervisor, s.supervisor, [&s] { s.apply(); });
  // Each custom resource needs an informer of its own.
  if (!s.wanted.runs(component::apiserver)) needs.subscribe(roles::resource_types);
  directory::offer(directory, roles::placement_of(s.wanted.node_id), self);
  tell_state(self, [&s] {
    return api::json::object{{"generation", s.wanted.generation},
                             {"assigned", to_text(s.wanted.components())},
                             {"disabled", to_text(s.wanted.disabled | s.wanted.disabled_in_cluster)},
                             {"running", to_text(s.started.components)},
                             {"restarting", s.restarting}};
  });
  return {
      [&s](nodes_atom, const shared<node_list>& nodes) { s.nodes_changed(*nodes); },
      [&s](changed_atom, const types::type_set&) { s.apply(); },
      [&s](capacity::pause_changed_atom) { s.apply(); },
      [&s](status_atom) -> caf::result<std::uint64_t, std::string> {
        const auto promise = s.self->make_promise<std::uint64_t, std::string>();
        start_task(s.report(promise));
        return promise;
      },
  };
}

} // namespace

any_actor spawn_placement(caf::local_actor& parent, const directory::directory_actor& directory,
                          const placement_config& config) {
  return parent.spawn(placement, directory, config);
}

} // namespace troupe::actors::cluster
