#include "actors/apiserver/node_api/relays.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/binary_serializer.hpp>

namespace troupe::actors::node_api {

namespace {

using policies::cluster::component;

/// The part of `kubelet_actor` that components on other nodes may use.
using kubelet_relay_actor = caf::typed_actor<
    /// Creates or grows a volume.
    caf::reacts_to<make_atom, std::string, std::int64_t>,
    /// Removes a volume.
    caf::reacts_to<remove_atom, std::string>,
    /// Returns the resource usage of the node and its pods.
    caf::replies_to<stats_atom>::with<std::string>>;

using presence_relay_actor = caf::typed_actor<
    /// Always responds with true.
    caf::replies_to<status_atom>::with<bool>>;

struct relay_state {
  static inline const char* name = "relay";
};
template <class Handle> using relay_pointer = stateful<relay_state, typename Handle::base>*;

caf::error forbidden() { return make_error(errc::invalid_argument, "no component of this host may send that request"); }

kubelet_relay_actor::behavior_type kubelet_relay(relay_pointer<kubelet_relay_actor> self,
                                                 const kubelet::kubelet_actor& target,
                                                 const granted_components& granted, caf::timespan timeout) {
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

presence_relay_actor::behavior_type presence_relay(relay_pointer<presence_relay_actor>) {
  return {[](status_atom) { return true; }};
}

type_set_actor::behavior_type type_snapshot(relay_pointer<type_set_actor> self, const types::type_set& types) {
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
  return any_actor(parent.spawn(kubelet_relay, target, granted, config.call_timeout)).handle();
}

caf::actor spawn_presence_relay(caf::local_actor& parent) { return any_actor(parent.spawn(presence_relay)).handle(); }

caf::actor spawn_type_snapshot(caf::local_actor& parent, const types::type_set& types) {
  return any_actor(parent.spawn(type_snapshot, types)).handle();
}

} // namespace troupe::actors::node_api
