#include "actors/apiserver/node_api/references.hpp"
#include "actors/apiserver/auth/access.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/framework/informer/dated.hpp"
#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace troupe::actors::node_api {

namespace {

using policies::authorization::related;

constexpr std::string_view pods = "pods", volumes = "persistentvolumes";
constexpr auto read_timeout = caf::timespan{std::chrono::seconds(4)};

} // namespace

references_state::references_state(self_pointer s) : self(s), graph([this](const graph_change& c) { related(c); }) {
  for (std::string_view type : {"secrets", "configmaps", "persistentvolumeclaims", "persistentvolumes"})
    types[std::string(type)].kind = *policies::authorization::related_kind(type);
}

void references_state::changed(const informer::update& u) {
  auto& type = u.type.resource;
  if (!u.type.group.empty()) return;
  // The objects come first: one that is made and used in the same moment is then there when it comes into use.
  if (types.contains(type)) objects_changed(u);
  if (type == pods || type == volumes) relate(u);
  flush();
}

/// Takes the changes of pods and volumes into the graph.
void references_state::relate(const informer::update& u) {
  apiserver::update_graph(graph, u);
  if (!synced.insert(u.type.resource).second) return;
  for (auto& [type, entry] : types)
    greet(type);
}

/// An object came into use on a node, or out of it.
void references_state::related(const graph_change& c) {
  for (auto& [type, entry] : types) {
    if (entry.kind != c.kind || !ready(type)) continue;
    if (entry.subscribers.find(c.node) == entry.subscribers.end()) return;
    object_handle object{entry.objects.find({std::string(c.ns), std::string(c.name)})};
    if (!object) return;
    auto& out = entry.pending[std::string(c.node)];
    out.push_back(c.gained ? informer::change{{}, object} : informer::change{object, {}});
  }
}

void references_state::objects_changed(const informer::update& u) {
  if (!u.replace) informer::trace_changes(u, "references");
  auto& entry = types.find(u.type.resource)->second;
  std::vector<informer::change> fresh;
  if (u.replace) {
    // A new informer brings everything: what is different is a change.
    api::object_table next;
    informer::apply(next, u);
    fresh = informer::difference(entry.objects, next);
    entry.objects = std::move(next);
  } else {
    informer::apply(entry.objects, u);
  }
  entry.revision = u.revision;
  if (ready(u.type.resource))
    for (auto& c : u.replace ? fresh : u.changes) {
      auto& any = c.after ? c.after : c.before;
      if (!any) continue;
      for (auto node : graph.nodes_of(entry.kind, any->ns(), any->name()))
        if (entry.subscribers.find(node) != entry.subscribers.end()) entry.pending[std::string(node)].push_back(c);
    }
  if (!std::exchange(entry.synced, true)) greet(u.type.resource);
}

/// Sends what the turn has gathered: one message for each node and type.
void references_state::flush() {
  for (auto& [type, entry] : types) {
    for (auto& [node, changes] : entry.pending) {
      auto to = entry.subscribers.find(node);
      if (to == entry.subscribers.end()) continue;
      auto message = share(informer::update{{"", type}, false, entry.revision, std::move(changes)});
      for (auto& s : to->second)
        actors::notify(s, changed_atom::value, message);
    }
    entry.pending.clear();
  }
}

bool references_state::ready(const std::string& type) const {
  auto found = types.find(type);
  return found != types.end() && found->second.synced && synced.contains(std::string(pods)) &&
         synced.contains(std::string(volumes));
}

/// Sends the first update to those who came before the informers.
void references_state::greet(const std::string& type) {
  if (!ready(type)) return;
  auto& entry = types.find(type)->second;
  entry.pending.clear();
  for (auto& [node, list] : entry.subscribers)
    for (auto& subscriber : list)
      send_first(type, subscriber, node);
}

void references_state::send_first(const std::string& type, const caf::actor& subscriber, const std::string& node) {
  auto& entry = types.find(type)->second;
  informer::update first{{"", type}, true, entry.revision, {}};
  for (auto& key : graph.seen_by(node, entry.kind))
    if (object_handle object{entry.objects.find(key)}) first.changes.push_back({{}, std::move(object)});
  actors::notify(subscriber, changed_atom::value, share(std::move(first)));
}

void references_state::subscribe(const std::string& type, const caf::actor& subscriber, const std::string& node) {
  auto found = types.find(type);
  if (found == types.end() || !subscriber) return;
  self->monitor(subscriber);
  found->second.subscribers[node].push_back(subscriber);
  if (ready(type)) send_first(type, subscriber, node);
}

task<std::int64_t> references_state::read(std::string type, std::int64_t at_least) {
  const auto objects = sources[type], bound = sources[std::string(pods)];
  if (!ready(type) || !objects || !bound) throw request_error(make_error(errc::unavailable, "references of " + type));
  // Informers send their updates before they respond, so subscribers get those updates before this response.
  co_await informer::client(self->core(), bound, read_timeout).wait_for_revision(at_least);
  co_return co_await informer::client(self->core(), objects, read_timeout).wait_for_revision(at_least);
}

void references_state::down(const caf::actor_addr& who) {
  for (auto& [type, entry] : types)
    for (auto at = entry.subscribers.begin(); at != entry.subscribers.end();) {
      std::erase_if(at->second, [&](auto& s) { return s.address() == who; });
      at = at->second.empty() ? entry.subscribers.erase(at) : std::next(at);
    }
}

namespace {

api::json::object describe(const references_state& s) {
  return {{"informers",
           listed(s.sources,
                  [](auto& each) { return api::json::object{{"type", each.first}, {"there", bool(each.second)}}; })},
          {"graphSynced", listed(s.synced, [](auto& type) { return type; })},
          {"types", listed(s.types, [](auto& each) {
             auto& e = each.second;
             return api::json::object{{"type", each.first},
                                      {"synced", e.synced},
                                      {"revision", e.revision},
                                      {"objects", e.objects.size()},
                                      {"nodes", e.subscribers.size()}};
           })}};
}

} // namespace

references_actor::behavior_type references(references_state::self_pointer self, directory::directory_actor directory) {
  self->set_down_handler([=](caf::down_msg& down) { self->state.down(down.source); });
  auto follow = [&](const std::string& type) {
    dependencies(self, directory).follow(type, {}, [self, type](const informer::dated_informer_actor& provider) {
      self->state.sources[type] = provider;
    });
  };
  follow(std::string(pods));
  for (auto& [type, entry] : self->state.types)
    follow(type);
  directory::offer(directory, roles::node_references, self);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](watch_atom, const std::string& type, const caf::actor& subscriber, const std::string& node) {
        self->state.subscribe(type, subscriber, node);
      },
      [=](read_atom, const std::string& type, std::int64_t at_least) {
        return self->respond_with(self->state.read(type, at_least));
      },
      [=](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
  };
}

} // namespace troupe::actors::node_api
