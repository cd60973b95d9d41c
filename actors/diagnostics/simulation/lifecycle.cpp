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

struct placement_observer_state {
  static inline const char* name = "placement_observer";
  cluster::placement_actor placement;
  std::uint64_t applied = 0, wanted = 0;
  bool polling = false;
};

caf::behavior placement_observer(stateful<placement_observer_state>* self, const directory::directory_actor& directory,
                                 std::uint64_t node, const std::function<void(const placement&)>& applied) {
  const auto poll = [=] {
    if (self->state.wanted <= self->state.applied) return;
    if (!std::exchange(self->state.polling, true)) self->delayed_send(self, poll_interval, tick_atom::value);
  };
  const dependencies needs(self, directory);
  needs.subscribe(roles::saved_roster);
  needs.bind(roles::placement_of(node), self->state.placement, poll);
  return {[=](nodes_atom, const shared<node_list>& nodes) {
            const auto own = std::ranges::find(*nodes, node, &node_record::id);
            if (own != nodes->end()) self->state.wanted = own->placed.value_or(placement{}).generation;
            poll();
          },
          [=](tick_atom) {
            self->state.polling = false;
            if (!self->state.placement) return;
            cluster::placement_client(self->core(), self->state.placement, timeout)
                .status()
                .then(
                    [=](std::uint64_t generation, const std::string& components) {
                      self->state.applied = generation;
                      applied({policies::cluster::known_components(components), {}, generation});
                      poll();
                    },
                    [=](const caf::error&) { poll(); });
          }};
}

struct hand_over_state {
  static inline const char* name = "hand_over";
};

task<> resign(stateful<hand_over_state>* self, directory::client directory, std::uint64_t node,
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

caf::behavior transfer_leadership(stateful<hand_over_state>* self, const directory::directory_actor& directory,
                                  std::uint64_t node, const std::function<void()>& done) {
  start_task(resign(self, {self->core(), directory, timeout}, node, done));
  return {[](tick_atom) {}};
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
