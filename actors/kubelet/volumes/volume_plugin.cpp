#include "actors/kubelet/volumes/volume_plugin.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include <chrono>

namespace troupe::actors::kubelet {

namespace {
/// Longer than those who ask wait.
constexpr std::chrono::minutes release_limit{5};

task<> unpublish_all(volume_plugin_client host, volume_plugin_client drivers, std::string directory) {
  co_await host.unpublish(directory);
  co_await drivers.unpublish(directory);
}
} // namespace

volume_plugin_actor::behavior_type volume_plugins(stateful<volume_plugins_state, volume_plugin_actor::base>* self,
                                                  const volume_plugin_actor& drivers, const volume_plugin_actor& host) {
  tell_state(self, [] { return api::json::object{}; });
  auto whose = [=](const volume_use& use) {
    return policies::volumes::is_mounted_by_host(*use.what.volume) ? host : drivers;
  };
  return {
      [=](prepare_atom a, const shared<volume_use>& use) { return self->delegate(whose(*use), a, use); },
      [=](publish_atom a, const shared<volume_use>& use) { return self->delegate(whose(*use), a, use); },
      [=](unpublish_atom, const std::string& directory) {
        return self->respond_with(
            unpublish_all({self->core(), host, release_limit}, {self->core(), drivers, release_limit}, directory));
      },
      [=](grow_atom a, const shared<volume_use>& use) { return self->delegate(whose(*use), a, use); },
  };
}

} // namespace troupe::actors::kubelet
