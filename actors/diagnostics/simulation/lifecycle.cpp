#include "actors/diagnostics/simulation/lifecycle.hpp"
#include "actors/cluster/interface/placement.hpp"
#include "actors/cluster/link/messages.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/transport.hpp"
#include <algorithm>

namespace troupe::actors::simulation {

namespace {

using policies::cluster::node_record;
using policies::cluster::placement;

constexpr caf::timespan poll_interval = std::chrono::milliseconds(200), timeout = std::chrono::milliseconds(1'200);

struct roster_keeper_state {
  static inline const char* name = "roster_keeper";
  cluster::placement_actor placement;
  std::uint64_t applied = 0;
  bool polling = false;
};

caf::behavior roster_keeper(stateful<roster_keeper_state>* self, const directory::directory_actor& directory,
                            std::uint64_t node, const roster_file& roster,
                            const std::function<void(const placement&)>& applied) {
  const auto poll = [=] {
    const auto own = std::ranges::find(*roster, node, &node_record::id);
    if (own == roster->end() || own->placed.value_or(placement{}).generation <= self->state.applied) return;
    if (!std::exchange(self->state.polling, true)) self->delayed_send(self, poll_interval, tick_atom::value);
  };
  const dependencies needs(self, directory);
  needs.subscribe(link::roster_role);
  needs.bind(cluster::placement_role(node), self->state.placement, poll);
  return {[=](nodes_atom, const shared<node_list>& nodes) {
            remember(*roster, *nodes);
            poll();
          },
          [=](tick_atom) {
            self->state.polling = false;
            if (!self->state.placement) return;
            self->request(self->state.placement, timeout, status_atom::value)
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

caf::behavior transfer_leadership(stateful<hand_over_state>* self, const directory::directory_actor& directory,
                                  std::uint64_t node, const std::function<void()>& done) {
  const auto finish = [=] {
    done();
    self->quit();
  };
  const auto fail = [=](const caf::error&) { finish(); };
  const auto transfer = [=](const store::store_actor& member) {
    self->request(member, timeout, call_atom::value, share(store::command_request(store::leadership_transfer{})))
        .then([=](const shared<store::command_response>&) { finish(); }, fail);
  };
  self->request(directory, timeout, lookup_atom::value, store::member_role(0, node))
      .then(
          [=](const caf::strong_actor_ptr& provider) {
            const auto member = caf::actor_cast<store::store_actor>(provider);
            self->request(member, timeout, status_atom::value)
                .then([=](const store::store_status& status) { status.leading ? transfer(member) : finish(); }, fail);
          },
          fail);
  return {[](tick_atom) {}};
}

} // namespace

void remember(node_list& roster, const node_list& received) {
  // A real node joins with the whole list. The simulated ones start before the store has all their records.
  for (auto& record : policies::cluster::with_newest_placements(received, roster)) {
    const auto known = std::ranges::find(roster, record.id, &node_record::id);
    if (known == roster.end())
      roster.push_back(std::move(record));
    else
      *known = std::move(record);
  }
}

void keep_roster(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node,
                 roster_file roster, std::function<void(const placement&)> applied) {
  system.spawn(roster_keeper, directory, node, std::move(roster), std::move(applied));
}

void hand_over(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node,
               std::function<void()> done) {
  system.spawn(transfer_leadership, directory, node, std::move(done));
}

} // namespace troupe::actors::simulation
