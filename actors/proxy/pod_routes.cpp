#include "actors/proxy/pod_routes.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/proxy/cleanup.hpp"
#include "actors/proxy/network/machine.hpp"
#include "net/netlink/address.hpp"
#include "policies/proxy/hosts/host_table.hpp"
#include <caf/send.hpp>

namespace troupe::actors::proxy {

namespace {

using pod_routes_actor = caf::typed_actor<
    /// The members of the cluster have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

/// Runs either the routes actor or its cleanup, never both at once.
struct pod_routes_state {
  static inline const char* name = "pod_routes";
  using self_pointer = stateful<pod_routes_state, pod_routes_actor::base>*;
  explicit pod_routes_state(self_pointer s) : self(s) {}

  void advance() {
    // An exit message from this actor would remove the link, which must report the child's exit.
    if (child && written && !wanted) caf::anon_send_exit(child, caf::exit_reason::user_shutdown);
    if (child || written == wanted) return;
    written = wanted;
    child = (wanted ? start_routes : start_cleanup)().handle();
    self->link_to(child);
  }

  void exited(const caf::exit_msg& message) {
    if (!child || message.source != child.address() || (written && wanted)) return self->quit(message.reason);
    child = nullptr;
    advance();
  }

  self_pointer self;
  std::function<any_actor()> start_routes, start_cleanup;
  caf::actor child;
  bool wanted = false;
  bool written = false; ///< The kernel may have routes of this host.
};

pod_routes_actor::behavior_type keep_pod_routes(pod_routes_state::self_pointer self, std::uint64_t id,
                                                const network::routes_config& routes, const environment_ptr& env,
                                                const directory::directory_actor& directory) {
  auto& s = self->state;
  s.start_routes = [=] { return network::spawn_routes(*self, env, directory, routes); };
  s.start_cleanup = [self, env, routes] {
    return spawn_cleanup(*self, *env, "routes",
                         [routes] { return network::purge(routes.instance, routes.cluster_cidr); });
  };
  self->set_exit_handler([&s](const caf::exit_msg& message) { s.exited(message); });
  dependencies(self, directory).subscribe(roles::membership);
  tell_state(self, [&s] { return api::json::object{{"writesRoutes", s.wanted}}; });
  return {[&s, id](nodes_atom, const shared<node_list>& members) {
    s.wanted = policies::traffic::writes_pod_routes(*members, id);
    s.advance();
  }};
}

} // namespace

supervisor::child_spec pod_routes_child(std::uint64_t node_id, const network::routes_config& routes,
                                        const environment_ptr& env, const directory::directory_actor& directory) {
  return supervisor::child_of("pod_routes", keep_pod_routes, node_id, routes, env, directory);
}

} // namespace troupe::actors::proxy
