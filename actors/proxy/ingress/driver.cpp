#include "actors/proxy/ingress/driver.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::ingress {

namespace {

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

driver_maker haproxy_driver(environment_ptr env, const std::string& run_dir, net::haproxy::settings how,
                            const std::vector<policies::planned_listener>& node_listeners) {
  how.directory = directory_in(run_dir);
  const auto usable = policies::check_ingress_ports(how.http_port, how.https_port, node_listeners);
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
