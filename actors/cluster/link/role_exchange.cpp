// Offers roles to peers, and admits the roles that they offer.
#include "actors/cluster/link/links.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/cluster/reach.hpp"
#include <caf/send.hpp>

namespace troupe::actors::link {

/// A peer gets no node API before its record is known, because its certificate does not name its components.
void links_state::apply_record(peer_link& l) {
  const auto* record = record_of(l.peer.id);
  if (record == nullptr) return;
  const auto components = record->components();
  if (l.components == components && l.knows_placement == record->placed.has_value()) return;
  l.components = components;
  l.knows_placement = record->placed.has_value();
  for (const auto& [role, player] : own)
    if (is_for(l, role) && !policies::cluster::may_reach(config.self, l.peer, role)) offer(l, role, player);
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
  for (const auto& [role, player] : own)
    if (is_for(l, role)) offer(l, role, player);
}

void links_state::offer(peer_link& l, const std::string& role, const caf::strong_actor_ptr& player) {
  if (player) l.ids->allow(player->id());
  caf::send_as(l.gateway, l.other, offer_atom::value, role, player);
}

void links_state::own_role(const std::string& role, const caf::strong_actor_ptr& player) {
  own[role] = player;
  for (auto& [number, l] : links)
    if (l.other && is_for(l, role)) offer(l, role, player);
  if (!player) own.erase(role);
}

void links_state::api_offered(std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& player) {
  if (const auto found = links.find(link); found != links.end()) offer(found->second, role, player);
}

void links_state::peer_offered(std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& player) {
  const auto found = links.find(link);
  if (found == links.end()) return;
  found->second.conditional[role] = player;
  admit_offers(found->second);
}

void links_state::admit_offers(const peer_link& l) {
  for (const auto& [role, player] : l.conditional) {
    const auto needed = policies::cluster::component_providing(role);
    const bool is_assigned = needed && l.components && l.components->has(*needed);
    self->send(directory, offer_atom::value, role, is_assigned ? player : caf::strong_actor_ptr{}, l.peer.id);
  }
}

} // namespace troupe::actors::link
