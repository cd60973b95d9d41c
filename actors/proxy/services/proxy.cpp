#include "actors/proxy/services/proxy.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/proxy/interface/service_proxy.hpp"
#include "actors/proxy/services/kernel.hpp"

namespace troupe::actors::proxy {

namespace {

api::json::object describe(const proxy_state& s) {
  return {{"synced", s.services_synced && s.slices_synced},
          {"localNode", s.local_node},
          {"localZone", s.local_zone},
          {"services", s.services.size()},
          {"endpointSlices", s.slices.size()},
          {"changed", listed(s.dirty, [](auto& key) { return key.text(); })},
          {"healthCheckPorts", s.health.size()},
          {"kernelKnown", s.known},
          {"writing", s.writing},
          {"retryAfterMs", std::chrono::duration_cast<std::chrono::milliseconds>(s.retry_after).count()}};
}

} // namespace

caf::behavior proxy(proxy_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                    proxy_config config, kernel_actor kernel) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  s.status = std::make_unique<proxy_status>(s.env, s.config.health_address,
                                            policies::services::families_in(s.config.service_cidr));
  if (policies::services::has_ipv6(s.config.service_cidr)) s.health = health_ports("::");
  s.outlying = policies::services::outlying_addresses(s.config.service_cidr);
  if (s.config.has_node) s.local_node = s.config.node_name;
  s.kernel = std::move(kernel);
  // They end together: without its kernel actor a proxy does not know what the table holds, and the kernel actor has a
  // thread that nobody else would end.
  self->link_to(s.kernel);
  const dependencies needs(self, directory);
  for (auto* type : {"services", "endpointslices.discovery.k8s.io", "nodes"})
    needs.follow(type);
  needs.bind(roles::event_recorder, s.recorder);
  self->state.unavailable.bind(needs);
  directory::offer(directory, roles::service_proxy, self);
  self->delayed_send(self, s.config.check, status_atom::value);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](nodes_atom, const shared<node_list>& members) { self->state.members_changed(*members); },
      [self](open_atom, std::uint16_t port) { self->state.dns_port_changed(port); },
      [self](tick_atom) { self->state.flush(); },
      [self](status_atom) {
        self->delayed_send(self, self->state.config.check, status_atom::value);
        self->state.check();
      },
  };
}

caf::actor spawn_proxy(caf::local_actor& parent, const environment_ptr& env,
                       const directory::directory_actor& directory, const proxy_config& config) {
  auto k = spawn_kernel(parent, *env, config);
  return parent.spawn(proxy, env, directory, config, k);
}

} // namespace troupe::actors::proxy
