#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/diagnostics/chaos/interface.hpp"
#include "actors/diagnostics/inspector/window.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "policies/text/encoding.hpp"
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::inspector {

namespace {

std::string role_of(std::uint64_t node) { return std::string(inspector_role) + "/" + std::to_string(node); }

} // namespace

void inspector_state::nodes_changed(const node_list& all) {
  std::map<std::uint64_t, std::string> fresh;
  masters.clear();
  addresses.clear();
  placements.clear();
  const auto disabled_in_cluster = policies::cluster::disabled_in(all);
  for (auto& n : all) {
    // Only control-plane nodes can reach the inspectors of other nodes.
    if (n.removed || (!config.control_plane && n.id != config.node_id)) continue;
    fresh.emplace(n.id, n.name);
    const auto disabled = n.placed ? n.placed->disabled | disabled_in_cluster : disabled_in_cluster;
    placements[n.id] = {.components = n.components() - disabled, .disabled = n.components() & disabled};
    auto& of = addresses[n.name];
    for (auto& a : {n.address, n.pod_cidr})
      if (!a.empty()) of.push_back(a);
    if (n.control_plane) masters.insert(n.id);
  }
  fresh.insert_or_assign(config.node_id, config.node_name);
  for (auto& [id, called] : fresh)
    if (id != config.node_id && !nodes.contains(id))
      dependencies(self, directory).watch(role_of(id), [this, node = id](const caf::strong_actor_ptr& provider) {
        peer_changed(node, provider);
      });
  std::erase_if(peers, [&](auto& p) { return !fresh.contains(p.first); });
  nodes = std::move(fresh);
}

void inspector_state::peer_changed(std::uint64_t node, const caf::strong_actor_ptr& provider) {
  if (!nodes.contains(node)) return;
  peers[node] = caf::actor_cast<inspector_actor>(provider);
  if (provider && masters.contains(node)) store_processes[to_string(provider->node())] = nodes[node];
}

bool inspector_state::has_api_server() const {
  // A node with only the store reaches another node's API server, which does not let it act for users.
  const auto own = placements.find(config.node_id);
  if (own == placements.end() || !own->second.components) return bool(api);
  return api && own->second.components->has(policies::cluster::component::apiserver);
}

inspector_actor::behavior_type inspector(inspector_state::self_pointer self, directory::directory_actor directory,
                                         inspector_config config) {
  auto& s = self->state;
  s.directory = directory;
  s.config = std::move(config);
  s.nodes.emplace(s.config.node_id, s.config.node_name);
  auto me = caf::actor_cast<caf::actor>(self);
  const dependencies needs(self, directory);
  needs.bind("shards", s.shards);
  needs.subscribe("membership");
  needs.bind(chaos::chaos_role, s.chaos);
  // Workers reach an API server as well, but nobody speaks for others there.
  if (s.config.control_plane) needs.bind("apiserver", s.api);
  self->send(directory, watch_atom::value, me);
  for (auto& role : {std::string(inspector_role), role_of(s.config.node_id)})
    self->send(directory, offer_atom::value, role, caf::actor_cast<caf::strong_actor_ptr>(self));
  if (s.config.direct) s.config.direct->set(inspector_actor(self));
  if (s.config.read_load) s.note_load();
  return {
      [=](http_atom, const apiserver::http_exchange_ptr& x, const apiserver::user& who) { self->state.serve(x, who); },
      [=](http_atom, const apiserver::http_exchange_ptr& x, const apiserver::user& who, bool everybody) {
        self->state.serve_visitor(x, who, everybody);
      },
      [=](call_atom, const std::string& question) -> caf::result<std::string> {
        if (auto& asker = self->current_sender(); !self->state.trusts(asker)) {
          spdlog::warn("inspector: refused asker={}", caf::to_string(asker));
          return api::json::serialize(
              api::json::object{{"error", "the node accepts queries only from control-plane nodes"}});
        }
        auto promise = self->make_promise<std::string>();
        boost::system::error_code error;
        auto asked = api::json::parse(question, error);
        auto* o = error ? nullptr : asked.if_object();
        self->state.answer(o ? *o : api::json::object(), [=](const api::json::object& a) mutable {
          promise.deliver(text::valid_utf8(api::json::serialize(a)));
        });
        return promise;
      },
      [=](nodes_atom, const shared<node_list>& all) { self->state.nodes_changed(*all); },
      [=](tick_atom, const std::string& session, std::uint64_t asked) { self->state.end_if_forgotten(session, asked); },
      [=](tick_atom) { self->state.note_load(); },
      [=](offer_atom, const std::string& role, const caf::strong_actor_ptr& player) {
        if (player)
          self->state.roles[role] = player->id();
        else
          self->state.roles.erase(role);
      },
  };
}

} // namespace troupe::actors::inspector
