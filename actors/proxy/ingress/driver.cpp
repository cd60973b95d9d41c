#include "actors/proxy/ingress/driver.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/proxy/services/proxy_status.hpp"
#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <fmt/format.h>

namespace troupe::actors::ingress {

namespace {

constexpr std::uint16_t usual_kubelet_port = 10250;

std::string directory_in(const std::string& run_dir) { return run_dir + "/ingress"; }

struct driver_state {
  static inline const char* name = "ingress_driver";
  std::optional<net::haproxy::daemon> proxy;
};

driver_actor::behavior_type driver(stateful<driver_state, driver_actor::base>* self, environment_ptr env,
                                   net::haproxy::settings how, const std::string& port_conflict) {
  self->state.proxy.emplace(how);
  tell_state(self, [how] { return api::json::object{{"directory", how.directory}}; });
  return {[self, env = std::move(env), how, port_conflict](write_atom, const proxy_job& job) -> proxy_report {
            const bool has_conflict = job.table && job.table->has_routes && !port_conflict.empty();
            if (job.table && !has_conflict) return {self->state.proxy->serve(*job.table, env->now())};
            if (const auto stopped = net::haproxy::stop(how.directory); !stopped)
              return {{.reason = "ProxyFailed", .error = stopped.error().message()}};
            return has_conflict ? proxy_report{{.reason = "PortInUse", .error = port_conflict}} : proxy_report{};
          },
          [self](status_atom) { return self->state.proxy->is_serving(); }};
}

} // namespace

std::vector<std::uint16_t> reserved_ports(const process_config& host) {
  auto ports = host.own_tcp_ports();
  if (host.worker && host.kubelet_port == 0) ports.push_back(usual_kubelet_port);
  if (host.runs(policies::cluster::component::proxy))
    ports.insert(ports.end(), {proxy::proxy_health_port, proxy::proxy_metrics_port});
  return ports;
}

error_or<> check_ingress_ports(std::uint16_t http_port, std::uint16_t https_port,
                               const std::vector<std::uint16_t>& node_ports) {
  if (http_port != 0 && http_port == https_port) return failure("ingress-http-port and ingress-https-port must differ");
  for (const auto& [name, port] : {std::pair{"ingress-http-port", http_port}, {"ingress-https-port", https_port}})
    if (port != 0 && std::ranges::count(node_ports, port) > 0)
      return failure(fmt::format("{} is {}, which Troupe itself uses; choose another port", name, port));
  return {};
}

driver_maker haproxy_driver(environment_ptr env, const std::string& run_dir, net::haproxy::settings how,
                            const std::vector<std::uint16_t>& node_ports) {
  how.directory = directory_in(run_dir);
  const auto usable = check_ingress_ports(how.http_port, how.https_port, node_ports);
  const std::string port_conflict = usable ? "" : usable.error().message();
  return [env = std::move(env), how, port_conflict](caf::local_actor& parent) -> driver_actor {
    return spawn_blocking(parent, *env, driver, env, how, port_conflict);
  };
}

std::vector<std::string> purge(const std::string& run_dir) {
  if (auto stopped = net::haproxy::stop(directory_in(run_dir)); !stopped)
    return {"Ingress proxy: " + stopped.error().message()};
  return {};
}

} // namespace troupe::actors::ingress
