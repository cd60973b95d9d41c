#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/apiserver/node_api/proxies.hpp"
#include "actors/apiserver/node_api/relays.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/store/interface/problems.hpp"
#include "policies/framework/grants.hpp"
#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <map>
#include <set>

namespace troupe::actors::node_api {

namespace {

using policies::cluster::cache_view;
using policies::cluster::component;
using policies::cluster::component_set;

constexpr std::chrono::seconds restart_delay{1};
constexpr component_set elected{component::scheduler, component::controller_manager, component::cloud_controller};
constexpr component_set kubelet_clients{component::controller_manager, component::metrics};

sight sight_of(const policies::cluster::cache_grant& grant) {
  if (grant.view != cache_view::own) return sight::everything;
  return grant.type == "pods" ? sight::own_pods : sight::by_reference;
}

using node_api_actor = caf::typed_actor<
    /// The link reports the node's components, as text.
    caf::reacts_to<components_atom, std::string>,
    /// The resource types have changed.
    caf::reacts_to<changed_atom, types::type_set>,
    /// Nodes have changed.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// The members of the cluster have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

/// The node never receives a message from this actor, so it cannot address it.
struct node_api_state {
  static inline const char* name = "node_api";
  using self_pointer = stateful<node_api_state, node_api_actor::base>*;
  explicit node_api_state(self_pointer s) : self(s) {}
  ~node_api_state() {
    for (const auto& [role, actor] : offered)
      caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  }

  void assign(component_set components);
  void grant(component_set components);
  void offer_caches();
  void on_down(const caf::actor_addr& actor);
  void restart();
  void offer_types();
  void offer_presences();
  void nodes_changed(const informer::update& update);
  void follow_kubelet(const std::string& target);
  void forget_kubelet(const std::string& target);
  void offer_kubelet(const std::string& target);
  /// Replaces the actor that is offered under the role. A null actor withdraws the offer.
  void replace(const std::string& role, const any_actor& provider);

  self_pointer self;
  directory::directory_actor directory;
  std::string node;
  offer_function offer;
  node_api_config config;
  policies::schema::registry_ptr types = policies::schema::registry::shared_builtin();
  shared<node_list> members; ///< Null until the membership has reported
  component_set assigned;
  std::shared_ptr<std::atomic<component_set>> granted = std::make_shared<std::atomic<component_set>>();
  actor_timer revoke_timer{self->core(), "revoke_components", [this] { grant(assigned); }};
  std::map<std::string, caf::actor> offered;
  std::set<std::string> cache_roles;
  std::set<std::uint64_t> presences;                      ///< The nodes whose presence is relayed
  std::map<std::string, kubelet::kubelet_actor> kubelets; ///< The relayed kubelet of each node, or null
  bool knows_types = false;                               ///< `types` includes the custom resources.
  bool follows_types = false, follows_nodes = false, follows_members = false;
  bool withdrawn = false; ///< This host has lost the quorum, and offers neither the API nor caches.
};

void node_api_state::assign(component_set components) {
  assigned = components;
  revoke_timer.cancel();
  if (!assigned.has_all(granted->load())) revoke_timer.start(config.revoke_delay);
  grant(assigned | granted->load());
}

void node_api_state::grant(component_set components) {
  const auto before = granted->exchange(components);
  if (!withdrawn && !offered.contains(roles::api_server.name()))
    replace(roles::api_server.name(), self->spawn(api_proxy, node, granted_components(granted), config, directory));
  offer_caches();
  offer_presences();
  if (components.has(component::controller_manager) != before.has(component::controller_manager)) offer_types();
  if (components.has_any(kubelet_clients) != before.has_any(kubelet_clients))
    for (const auto& [target, provider] : kubelets)
      offer_kubelet(target);
  const dependencies needs(self, directory);
  if (components.has(component::controller_manager) && !std::exchange(follows_types, true))
    needs.subscribe(roles::resource_types);
  // These subscriptions stay, so that the relays can return with the components.
  if (components.has_any(kubelet_clients) && !std::exchange(follows_nodes, true)) needs.follow("nodes");
  if (components.has_any(elected) && !std::exchange(follows_members, true)) needs.subscribe(roles::membership);
}

/// A proxy stops if it or its cache throws. Without a new one, the node would keep its last state until it reconnects.
void node_api_state::on_down(const caf::actor_addr& actor) {
  const auto found = std::ranges::find_if(offered, [&](const auto& each) { return each.second.address() == actor; });
  if (found == offered.end()) return;
  replace(std::string(found->first), {});
  self->after("restart_proxies", restart_delay, [this] { restart(); });
}

/// Without a quorum, the offers are withdrawn, so that the node switches to another control-plane host.
void node_api_state::restart() {
  withdrawn = store::has_lost_quorum(self->system());
  if (!withdrawn) return grant(granted->load());
  replace(roles::api_server.name(), {});
  for (const auto& role : std::exchange(cache_roles, {}))
    replace(role, {});
  self->after("restart_proxies", restart_delay, [this] { restart(); });
}

void node_api_state::offer_caches() {
  if (withdrawn) return;
  auto obsolete = std::exchange(cache_roles, {});
  auto grants = policies::cluster::cache_grants(granted->load(), *types);
  // The node uses one view of a type. It may switch to a narrower one before the wider one is revoked.
  for (auto& each : policies::cluster::cache_grants(granted->load() - elected, *types))
    grants.push_back(std::move(each));
  for (const auto& row : policies::cluster::component_table())
    if (granted->load().has(row.id))
      for (const auto type : row.on_demand_types)
        grants.push_back({std::string(type), cache_view::shared});
  for (const auto& each : grants) {
    const auto role = each.role();
    cache_roles.insert(role);
    obsolete.erase(role);
    if (offered.contains(role)) continue;
    const filtered_cache_config cache{api::parse_group_resource(each.type), sight_of(each), node, config};
    replace(role, self->spawn(cache_proxy, cache, directory));
  }
  for (const auto& role : obsolete)
    replace(role, {});
}

void node_api_state::offer_types() {
  const bool wanted = granted->load().has(component::controller_manager) && knows_types;
  replace(roles::type_set_source.name(), wanted ? spawn_type_snapshot(*self, {types}) : nullptr);
}

/// Hosts outside the control plane have no links to each other. Candidates for a Lease watch each other's processes,
/// and the controller manager also watches the hosts that serve traffic.
void node_api_state::offer_presences() {
  if (!members) return;
  const bool has_controllers = granted->load().has(component::controller_manager);
  const auto watched = has_controllers ? elected | policies::cluster::worker_components : elected;
  for (const auto& member : *members) {
    const auto role = roles::presence(member.id);
    if (member.removed || member.control_plane) {
      if (presences.erase(member.id) == 0) continue;
      dependencies(self, directory).forget(role);
      replace(role.name(), {});
    } else if (member.name != node && member.components().has_any(watched) && presences.insert(member.id).second) {
      dependencies(self, directory).watch(role, [this, role](const caf::actor& target) {
        replace(role.name(), target ? spawn_presence_relay(*self) : nullptr);
      });
    }
  }
}

void node_api_state::nodes_changed(const informer::update& update) {
  if (update.replace && update.all)
    for (const auto& [target, provider] : std::map(kubelets))
      if (!update.all->find({"", target})) forget_kubelet(target);
  for (const auto& change : update.changes) {
    if (!change.after)
      forget_kubelet(std::string(change.before->name()));
    else if (!change.before && change.after->name() != node)
      follow_kubelet(std::string(change.after->name()));
  }
}

void node_api_state::follow_kubelet(const std::string& target) {
  if (kubelets.contains(target)) return;
  dependencies(self, directory).bind(roles::kubelet_of(target), kubelets[target], [this, target] {
    offer_kubelet(target);
  });
}

void node_api_state::forget_kubelet(const std::string& target) {
  if (kubelets.erase(target) == 0) return;
  dependencies(self, directory).forget(roles::kubelet_of(target));
  replace(roles::kubelet_of(target).name(), {});
}

void node_api_state::offer_kubelet(const std::string& target) {
  const auto& provider = kubelets.at(target);
  const bool wanted = provider && granted->load().has_any(kubelet_clients);
  replace(roles::kubelet_of(target).name(), wanted ? spawn_kubelet_relay(*self, provider, granted, config) : nullptr);
}

void node_api_state::replace(const std::string& role, const any_actor& provider) {
  const auto& actor = provider.handle();
  const auto before = offered.extract(role);
  if (actor) offered.emplace(role, actor);
  if (actor && (role == roles::api_server.name() || cache_roles.contains(role))) self->monitor(actor);
  if (actor || before) offer(role, caf::actor_cast<caf::strong_actor_ptr>(actor));
  if (before) caf::anon_send_exit(before.mapped(), caf::exit_reason::user_shutdown);
}

node_api_actor::behavior_type node_api(node_api_state::self_pointer self, const directory::directory_actor& directory,
                                       const std::string& node, const offer_function& offer,
                                       const node_api_config& config) {
  auto& s = self->state;
  s.directory = directory;
  s.node = node;
  s.offer = offer;
  s.config = config;
  self->set_down_handler([&s](caf::down_msg& down) { s.on_down(down.source); });
  tell_state(self, [&s] {
    return api::json::object{{"node", s.node},
                             {"components", to_text(s.granted->load())},
                             {"roles", listed(s.offered, [](const auto& each) { return each.first; })}};
  });
  return {
      [&s](components_atom, const std::string& names) { s.assign(policies::cluster::known_components(names)); },
      [&s](changed_atom, const types::type_set& set) {
        s.types = set.types;
        s.knows_types = set.types->complete();
        s.offer_caches();
        s.offer_types();
      },
      [&s](changed_atom, const shared<informer::update>& update) { s.nodes_changed(*update); },
      [&s](nodes_atom, const shared<node_list>& members) {
        s.members = members;
        s.offer_presences();
      },
  };
}

} // namespace

caf::actor spawn_node_api(caf::actor_system& system, const directory::directory_actor& directory,
                          const std::string& node, offer_function offer, const node_api_config& config) {
  return any_actor(system.spawn(node_api, directory, node, std::move(offer), config)).handle();
}

} // namespace troupe::actors::node_api
