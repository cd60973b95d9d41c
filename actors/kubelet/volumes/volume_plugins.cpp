#include "actors/kubelet/volumes/volume_plugins.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include <chrono>

namespace troupe::actors::kubelet {

namespace {
/// Longer than those who ask wait.
constexpr std::chrono::minutes release_limit{5};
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
      [=](unpublish_atom a, const std::string& directory) -> caf::result<void> {
        auto answer = self->make_promise<void>();
        auto fail = [answer](caf::error& e) mutable { answer.deliver(std::move(e)); };
        self->request(host, release_limit, a, directory)
            .then(
                [=] { self->request(drivers, release_limit, a, directory).then([answer] { answer.deliver(); }, fail); },
                fail);
        return answer;
      },
      [=](grow_atom a, const shared<volume_use>& use) { return self->delegate(whose(*use), a, use); },
  };
}

} // namespace troupe::actors::kubelet
