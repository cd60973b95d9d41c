#include "actors/diagnostics/simulation/lifecycle.hpp"
#include "actors/cluster/interface/placement.hpp"
#include "actors/cluster/link/messages.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/client.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::simulation {

namespace {

using policies::cluster::node_record;
using policies::cluster::placement;

constexpr caf::timespan poll_interval = std::chrono::milliseconds(200), timeout = std::chrono::milliseconds(1'200);

using placement_observer_actor = caf::typed_actor<
    /// New node records.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

struct placement_observer_state {
  static inline const char* name = "placement_observer";
  using self_pointer = stateful<placement_observer_state, placement_observer_actor::base>*;
  explicit placement_observer_state(self_pointer s) : self(s), timer(s->core(), "poll", [this] { poll(); }) {}

  void schedule_poll() {
    if (wanted > applied) timer.start(poll_interval);
  }
  void poll() {
    if (!provider) return;
    cluster::placement_client(self->core(), provider, timeout)
        .status()
        .then(
            [this](std::uint64_t generation, const std::string& components) {
              applied = generation;
              report({policies::cluster::known_components(components), {}, generation});
              schedule_poll();
            },
            [this](const caf::error&) { schedule_poll(); });
  }

  self_pointer self;
  actor_timer timer;
  cluster::placement_actor provider;
  std::function<void(const placement&)> report;
  std::uint64_t applied = 0, wanted = 0;
};

placement_observer_actor::behavior_type placement_observer(placement_observer_state::self_pointer self,
                                                           const directory::directory_actor& directory,
                                                           std::uint64_t node,
                                                           const std::function<void(const placement&)>& applied) {
  auto& s = self->state;
  s.report = applied;
  const dependencies needs(self, directory);
  needs.subscribe(roles::saved_roster);
  needs.bind(roles::placement_of(node), s.provider, [&s] { s.schedule_poll(); });
  return {[&s, node](nodes_atom, const shared<node_list>& nodes) {
    const auto own = std::ranges::find(*nodes, node, &node_record::id);
    if (own != nodes->end()) s.wanted = own->placed.value_or(placement{}).generation;
    s.schedule_poll();
  }};
}

struct hand_over_state {
  static inline const char* name = "hand_over";
};

task<> resign(stateful<hand_over_state, task_actor::base>* self, directory::client directory, std::uint64_t node,
              std::function<void()> done) {
  try {
    const auto provider = co_await directory.find(roles::store_member(0, node));
    const store::client member(self->core(), provider, timeout);
    const auto status = co_await member.status();
    const store::command_request transfer = store::leadership_transfer{};
    if (status.leading) co_await member.execute(transfer);
  } catch (const request_error& error) {
    spdlog::debug("simulation: leadership_not_transferred node={} why=\"{}\"", node, error.what());
  }
  done();
  self->quit();
}

task_actor::behavior_type transfer_leadership(stateful<hand_over_state, task_actor::base>* self,
                                              const directory::directory_actor& directory, std::uint64_t node,
                                              const std::function<void()>& done) {
  start_task(resign(self, {self->core(), directory, timeout}, node, done));
  return no_messages();
}

} // namespace

void observe_placement(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node,
                       std::function<void(const placement&)> applied) {
  system.spawn(placement_observer, directory, node, std::move(applied));
}

void hand_over(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node,
               std::function<void()> done) {
  system.spawn(transfer_leadership, directory, node, std::move(done));
}

} // namespace troupe::actors::simulation
