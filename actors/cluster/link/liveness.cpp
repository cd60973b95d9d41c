#include "actors/cluster/link/liveness.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/directory/nodes.hpp"
#include <caf/actor_system.hpp>

namespace troupe::actors::link {

namespace {

constexpr caf::timespan ping_timeout = std::chrono::seconds(1);

struct ping_state {
  static inline const char* name = "ping";
};

task<bool> ping_and_quit(stateful<ping_state, presence_actor::base>* self, caf::actor target) {
  const auto response = co_await ping_presence(self->core(), target, ping_timeout);
  self->defer("quit", [self] { self->quit(); });
  co_return response.has_value();
}

/// Each ping has a short-lived actor of its own, so that the peer does not learn the address of the caller.
presence_actor::behavior_type ping(stateful<ping_state, presence_actor::base>* self, const caf::actor& target) {
  return {[self, target](status_atom) -> caf::result<bool> { return self->respond_with(ping_and_quit(self, target)); }};
}

struct presence_state {
  static inline const char* name = "presence";
};

presence_actor::behavior_type presence(stateful<presence_state, presence_actor::base>*) {
  return {[](status_atom) { return true; }};
}

} // namespace

caf::actor spawn_presence(caf::local_actor& parent) { return any_actor(parent.spawn(presence)).handle(); }

task<response_or_error<bool>> ping_presence(actor_core& caller, caf::actor target, caf::timespan timeout) {
  const auto typed = caf::actor_cast<presence_actor>(std::move(target));
  auto response = co_await send_request(caller, typed, timeout, status_atom::value).or_error();
  co_return response;
}

std::string process_id(caf::actor_system& system) { return to_string(system.node()); }

task<bool> has_other_process(actor_core& caller, directory::directory_actor providers, std::uint64_t node,
                             std::string process) {
  const directory::client lookup(caller, providers, ping_timeout);
  const auto role = roles::presence(node);
  try {
    const auto target = co_await lookup.current(role);
    if (!target || to_string(target.node()) == process) co_return false;
    const auto sender = caller.self().spawn(ping, target);
    const bool responds = co_await send_request(caller, sender, ping_timeout, status_atom::value);
    co_return responds;
  } catch (const request_error&) {
    co_return false;
  }
}

} // namespace troupe::actors::link
