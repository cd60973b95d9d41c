#include "actors/proxy/network/kernel.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/proxy/network/machine.hpp"

namespace troupe::actors::network {

kernel_actor::behavior_type kernel(stateful<kernel_state, kernel_actor::base>* self,
                                   net::firewall::edit_scope firewall_edits) {
  tell_state(self, [] { return api::json::object{}; });
  const auto cache = std::make_shared<machine_cache>();
  const auto firewall = std::make_shared<net::firewall::reconciler>(firewall_edits);
  return {[cache, firewall](write_atom, const kernel_job& job) -> caf::result<kernel_report> {
    auto done = reconcile(*job.cluster, *firewall, cache.get());
    if (!done) return make_error(errc::unavailable, done.error().message());
    return std::move(*done);
  }};
}

kernel_actor::behavior_type hollow_kernel(stateful<hollow_kernel_state, kernel_actor::base>* self) {
  tell_state(self, [] { return api::json::object{}; });
  return {[](write_atom, const kernel_job&) { return kernel_report{}; }};
}

kernel_actor spawn_kernel(caf::local_actor& parent, const environment& env, const routes_config& config) {
  if (config.hollow) return parent.spawn(hollow_kernel);
  return spawn_blocking(parent, env, kernel, config.firewall_edits);
}

} // namespace troupe::actors::network
