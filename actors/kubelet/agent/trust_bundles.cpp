#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/kubelet/agent/pod_manager.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/kubelet/volumes/trust_bundle_files.hpp"

namespace troupe::actors::kubelet {

namespace {

/// Runs an informer for ClusterTrustBundles while a pod is subscribed to it.
struct trust_bundles_state {
  static inline const char* name = "kubelet_trust_bundles";
  using self_pointer = stateful<trust_bundles_state>*;
  explicit trust_bundles_state(self_pointer s) : self(s) {}

  void subscribe(const caf::actor& pod) {
    if (pods++ == 0) start_informer();
    self->monitor(pod);
    actors::notify(bundles, watch_atom::value, pod, std::string());
  }

  void start_informer() {
    // In the host's directory, this informer would replace the one that controllers use and that outlives it.
    own_directory = self->spawn<caf::linked>(directory::directory);
    const informer::informer_config config{.type = policies::trust::bundles_type};
    bundles = self->spawn<caf::linked>(informer::informer, config, own_directory);
    dependencies(self, host_directory).watch(cache_role, [this](const auto& cache) {
      directory::offer(own_directory, cache_role, cache);
    });
  }

  void on_pod_down() {
    if (--pods > 0) return;
    dependencies(self, host_directory).forget(cache_role);
    for (const auto& child : {any_actor(std::exchange(bundles, {})), any_actor(std::exchange(own_directory, {}))}) {
      self->unlink_from(child.handle());
      self->send_exit(child.handle(), caf::exit_reason::user_shutdown);
    }
  }

  self_pointer self;
  typed_role<watch_cache::watch_cache_actor> cache_role = roles::watch_cache_of(policies::trust::bundles_type.text());
  directory::directory_actor host_directory, own_directory;
  informer::dated_informer_actor bundles;
  std::size_t pods = 0;
};

caf::behavior trust_bundles_actor(trust_bundles_state::self_pointer self, const directory::directory_actor& directory) {
  auto& s = self->state;
  s.host_directory = directory;
  self->set_down_handler([&s](caf::down_msg&) { s.on_pod_down(); });
  tell_state(self, [&s] { return api::json::object{{"pods", s.pods}}; });
  return {[&s](watch_atom, const caf::actor& pod) { s.subscribe(pod); }};
}

} // namespace

void pod_manager::subscribe_to_trust_bundles(const entry& pod) {
  if (!context_.config().disk || !policies::node::uses_trust_bundles(*pod.pod)) return;
  if (!trust_bundles_) trust_bundles_ = context_.self->spawn<caf::linked>(trust_bundles_actor, context_.host_directory);
  actors::notify(trust_bundles_, watch_atom::value, pod.actor);
}

} // namespace troupe::actors::kubelet
