// Exchanges node records and roles with linked peers.
#include "actors/cluster/link/links.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/cluster/reach.hpp"
#include "policies/cluster/roster_updates.hpp"
#include "policies/framework/health/problems/roster_not_saved.hpp"
#include <algorithm>
#include <caf/send.hpp>

namespace troupe::actors::link {

namespace {
using policies::cluster::node_record;
} // namespace

const node_record* links_state::record_of(std::uint64_t node) const {
  if (!nodes) return nullptr;
  for (auto& r : *nodes)
    if (r.id == node) return &r;
  return nullptr;
}

bool links_state::is_removed(std::uint64_t node) const {
  auto* r = record_of(node);
  return r && r->removed;
}

void links_state::nodes_changed(const shared<node_list>& received) {
  if (!received) return;
  auto fresh = nodes ? policies::cluster::with_newest_placements(*received, *nodes) : *received;
  if (nodes) fresh = policies::cluster::with_address_hints(std::move(fresh), *nodes);
  set_nodes(std::move(fresh));
}

void links_state::set_nodes(node_list fresh) {
  const auto linked = linked_nodes();
  lineage = policies::cluster::cluster_lineage(fresh);
  for (auto& r : fresh)
    if (config.self.control_plane && linked.contains(r.id)) r.lineage = lineage;
  if (nodes && *nodes == fresh) return;
  const auto prefix = policies::cluster::announcement_prefix(config.cluster_id, lineage);
  if (std::exchange(lan_prefix, prefix) != prefix) lan = nullptr;
  const auto urgent = policies::cluster::urgent_recipients(nodes ? *nodes : node_list{}, fresh);
  nodes = share(std::move(fresh));
  if (service_proxy) actors::notify(service_proxy, nodes_atom::value, nodes);
  if (!config.nodes_file.empty() && !save_timer.is_pending()) save_roster();
  if (std::any_of(links.begin(), links.end(), [this](auto& l) { return is_removed(l.second.peer.id); }))
    self->after("drop_removed", config.farewell, [this] { drop_removed(); });
  for (auto& r : *nodes) {
    if (!needs_link(r) || linked.contains(r.id)) continue;
    search_timer.start(lan_search_delay);
    if (dials_first(r))
      dial(r.id);
    else
      again(r.id);
  }
  for (auto& subscriber : subscribers)
    actors::notify(subscriber, nodes_atom::value, nodes);
  for (auto& [number, l] : links) {
    if (!l.other) continue;
    apply_record(l);
    l.needs_nodes = config.self.control_plane;
  }
  send_nodes_to([&](const peer_link& l) { return urgent.contains(l.peer.id); });
  if (!paces_nodes) start_task(pace_nodes());
  tell_linked();
  schedule_member_check();
}

void links_state::save_roster() {
  roster_saver.submit(*self, *env, [this, file = config.nodes_file, records = nodes, disk = config.disk] {
    return [this, saved = save_nodes(file, *records, *disk)] {
      if (saved) return health::reporter(*self).clear(health::roster_not_saved);
      health::reporter(*self).raise(health::roster_not_saved, {}, saved.error().message());
      save_timer.start(std::chrono::seconds(2));
    };
  });
}

/// A control-plane node follows the store, but may have left it before it saw its own new placement.
void links_state::peer_reported(const shared<node_list>& reported) {
  if (!config.self.control_plane)
    nodes_changed(reported);
  else if (nodes)
    nodes_changed(share(policies::cluster::with_newest_placements(*nodes, *reported)));
}

void links_state::subscribe(const caf::actor& subscriber) {
  self->monitor(subscriber);
  subscribers.push_back(subscriber);
  if (nodes) actors::notify(subscriber, nodes_atom::value, nodes);
}

void links_state::send_nodes(const peer_link& l, const std::string& encoded) {
  if (!config.self.control_plane) return;
  if (l.knows_placement)
    caf::send_as(l.gateway, l.other, nodes_atom::value, encoded);
  else if (!l.peer.control_plane)
    caf::send_as(l.gateway, l.other, nodes_atom::value, nodes);
}

bool links_state::send_nodes_to(const std::function<bool(const peer_link&)>& selected) {
  std::string encoded;
  for (auto& [number, l] : links) {
    if (!l.needs_nodes || !selected(l)) continue;
    if (encoded.empty()) encoded = policies::cluster::encode(*nodes);
    send_nodes(l, encoded);
    l.needs_nodes = false;
  }
  return !encoded.empty();
}

/// The first change after a quiet period is sent at once.
task<> links_state::pace_nodes() {
  paces_nodes = true;
  const std::function<bool(const peer_link&)> all = [](const peer_link&) { return true; };
  while (send_nodes_to(all)) {
    const caf::timespan interval = policies::cluster::roster_update_interval(nodes->size());
    if (interval == caf::timespan::zero()) break;
    co_await wait_for(self->core(), interval);
  }
  paces_nodes = false;
}

/// A peer gets no node API before its record is known, because its certificate does not name its components.
void links_state::apply_record(peer_link& l) {
  const auto* record = record_of(l.peer.id);
  if (record == nullptr) return;
  const auto components = record->components();
  if (l.components == components && l.knows_placement == record->placed.has_value()) return;
  l.components = components;
  l.knows_placement = record->placed.has_value();
  for (const auto& [role, provider] : own)
    if (is_for(l, role) && !policies::cluster::may_reach(config.self, l.peer, role)) offer(l, role, provider);
  admit_offers(l);
  // A node that is about to restart as an API server keeps what it has until then.
  if (!config.make_node_api || components.has(policies::cluster::component::apiserver)) return;
  const weak_handle<links_actor> me(self);
  const auto on_offer = [me, number = l.number](const std::string& role, const caf::strong_actor_ptr& provider) {
    me.notify(api_offer_atom::value, number, role, provider);
  };
  if (!l.api) l.api = config.make_node_api(self->system(), l.peer, on_offer);
  actors::notify(l.api, components_atom::value, to_text(components));
}

bool links_state::is_for(const peer_link& l, std::string_view role) const {
  if (policies::cluster::may_reach(config.self, l.peer, role)) return true;
  return l.peer.control_plane && l.knows_placement && l.components &&
         policies::cluster::is_needed_by(*l.components, role);
}

void links_state::offer_all(peer_link& l) {
  for (const auto& [role, provider] : own)
    if (is_for(l, role)) offer(l, role, provider);
}

void links_state::offer(peer_link& l, const std::string& role, const caf::strong_actor_ptr& provider) {
  if (provider) l.ids->allow(provider->id());
  caf::send_as(l.gateway, l.other, offer_atom::value, role, provider);
}

void links_state::own_role(const std::string& role, const caf::strong_actor_ptr& provider) {
  own[role] = provider;
  for (auto& [number, l] : links)
    if (l.other && is_for(l, role)) offer(l, role, provider);
  if (!provider) own.erase(role);
}

void links_state::api_offered(std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& provider) {
  if (const auto found = links.find(link); found != links.end()) offer(found->second, role, provider);
}

void links_state::peer_offered(std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& provider) {
  const auto found = links.find(link);
  if (found == links.end()) return;
  found->second.conditional[role] = provider;
  admit_offers(found->second);
}

void links_state::admit_offers(const peer_link& l) {
  for (const auto& [role, provider] : l.conditional) {
    const auto needed = policies::cluster::component_providing(role);
    const bool is_assigned = needed && l.components && l.components->has(*needed);
    self->send(directory, offer_atom::value, role, is_assigned ? provider : caf::strong_actor_ptr{}, l.peer.id);
  }
}

} // namespace troupe::actors::link
