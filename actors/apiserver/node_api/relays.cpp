#include "actors/apiserver/node_api/relays.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/binary_serializer.hpp>

namespace troupe::actors::node_api {

namespace {

using policies::cluster::component;

struct relay_state {
  static inline const char* name = "relay";
};
using relay_pointer = stateful<relay_state>*;

caf::error forbidden() { return make_error(errc::invalid_argument, "no component of this host may send that request"); }

caf::behavior kubelet_relay(relay_pointer self, const kubelet::kubelet_actor& target, const granted_components& granted,
                            caf::timespan timeout) {
  const kubelet::kubelet_client client(self->core(), target, timeout);
  return {
      [=](make_atom, const std::string& volume, std::int64_t bytes) -> caf::result<void> {
        if (!granted->load().has(component::controller_manager)) return forbidden();
        return relay_response(self->core(), client.create_volume(volume, bytes));
      },
      [=](remove_atom, const std::string& volume) -> caf::result<void> {
        if (!granted->load().has(component::controller_manager)) return forbidden();
        return relay_response(self->core(), client.remove_volume(volume));
      },
      [=](stats_atom) -> caf::result<std::string> {
        if (!granted->load().has(component::metrics)) return forbidden();
        return relay_response(self->core(), client.usage());
      },
  };
}

caf::behavior presence_relay(relay_pointer) {
  return {[](status_atom) { return true; }};
}

caf::behavior type_snapshot(relay_pointer self, const types::type_set& types) {
  return {[self, types](read_atom) -> caf::result<std::string> {
    std::vector<char> bytes;
    caf::binary_serializer sink(self->system(), bytes);
    auto copy = types;
    if (auto error = inspect(static_cast<caf::serializer&>(sink), copy)) return error;
    return std::string(bytes.begin(), bytes.end());
  }};
}

} // namespace

caf::actor spawn_kubelet_relay(caf::local_actor& parent, const kubelet::kubelet_actor& target,
                               const granted_components& granted, const node_api_config& config) {
  return parent.spawn(kubelet_relay, target, granted, config.call_timeout);
}

caf::actor spawn_presence_relay(caf::local_actor& parent) { return parent.spawn(presence_relay); }

caf::actor spawn_type_snapshot(caf::local_actor& parent, const types::type_set& types) {
  return parent.spawn(type_snapshot, types);
}

} // namespace troupe::actors::node_api
