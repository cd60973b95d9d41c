// Keeps the node records, saves them, and sends them to subscribers and peers.
#include "actors/cluster/link/links.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/cluster/reach.hpp"
#include "policies/cluster/roster_updates.hpp"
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

} // namespace troupe::actors::link
