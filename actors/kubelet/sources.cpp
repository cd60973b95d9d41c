#include "actors/kubelet/sources.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/framework/watch/body_client.hpp"
#include "policies/api/views/core_v1.hpp"
#include <set>

namespace troupe::actors::kubelet {

namespace {
constexpr const char* resources[] = {"configmaps", "secrets", "persistentvolumeclaims", "persistentvolumes",
                                     "services"};
} // namespace

shared<found_objects> sources_state::find(const wanted_objects& wanted) const {
  found_objects out;
  auto pick = [&](kind k, const std::vector<std::string>& names, std::map<std::string, object_handle>& into) {
    for (auto& n : names)
      if (auto object = tables[k].find({wanted.ns, n})) into.emplace(n, object);
  };
  pick(config_maps, wanted.config_maps, out.config_maps);
  pick(secrets, wanted.secrets, out.secrets);
  pick(claims, wanted.claims, out.claims);
  for (auto& [claim_name, claim] : out.claims) {
    std::string volume(corev1::persistent_volume_claim(*claim).spec().volume_name());
    if (auto object = tables[volumes].find({"", volume})) out.volumes.emplace(volume, object);
  }
  for (auto& s : tables[services].in_namespace(wanted.ns)) out.services.emplace_back(s);
  if (wanted.ns != "default")
    if (auto master = tables[services].find({"default", "kubernetes"})) out.services.emplace_back(master);
  return share(std::move(out));
}

task<shared<found_objects>> sources_state::find_complete(shared<wanted_objects> wanted) {
  auto found = *find(*wanted);
  co_await load_bodies(config_maps, found.config_maps, wanted->loads_bodies);
  co_await load_bodies(secrets, found.secrets, wanted->loads_bodies);
  co_return share(std::move(found));
}

task<> sources_state::load_bodies(kind type, std::map<std::string, object_handle>& objects, bool from_store) {
  const caf::timespan timeout = std::chrono::seconds(10);
  for (auto& each : objects) {
    auto& object = each.second;
    if (!object->is_partial()) continue;
    if (auto known = bodies[type].find(object->key()); known && known->revision() == object->revision()) {
      object = std::move(known);
      continue;
    }
    if (!from_store) continue;
    const auto role = roles::watch_cache_of(resources[type]);
    const auto cache = co_await directory::client(self->core(), directory, timeout).current(role);
    if (!cache || cache.node() != self->node()) continue;
    const std::span<const object_handle> partial(&object, 1);
    const auto loaded = co_await watch_cache::body_client(self->core(), cache, timeout).load(partial, 0);
    object = loaded->objects.front();
    if (watchers[type].contains(object->key())) bodies[type].put(object);
  }
}

caf::result<shared<found_objects>> sources_state::read(const shared<wanted_objects>& wanted) {
  if (wanted->at_once || complete(*wanted)) return self->respond_with(find_complete(wanted));
  waiting.push_back({wanted, self->make_promise<shared<found_objects>>()});
  return waiting.back().answer;
}

void sources_state::watch(const wanted_objects& wanted, const caf::actor& subscriber) {
  for (auto& n : wanted.config_maps) watchers[config_maps][{wanted.ns, n}].push_back(subscriber);
  for (auto& n : wanted.secrets) watchers[secrets][{wanted.ns, n}].push_back(subscriber);
  for (auto& n : wanted.claims) watchers[claims][{wanted.ns, n}].push_back(subscriber);
  if (!wanted.config_maps.empty() || !wanted.secrets.empty() || !wanted.claims.empty()) self->monitor(subscriber);
}

void sources_state::changed(const informer::update& u) {
  int k = 0;
  while (k < kinds && u.type.resource != resources[k]) ++k;
  if (k == kinds) return;
  informer::apply(tables[k], u);
  if (k < services && (synced[k] || !waiting.empty())) {
    auto& list_of = watchers[k == volumes ? claims : k];
    auto watched_key = [&](const api::object& object) -> api::object_key {
      if (k != volumes) return object.key();
      const auto claim = corev1::persistent_volume(object).spec().claim_ref();
      return {std::string(claim.ns()), std::string(claim.name())};
    };
    std::set<caf::actor> told;
    auto tell = [&](auto& list) {
      for (auto& w : list)
        if (told.insert(w).second) actors::notify(w, source_changed_atom::value);
    };
    // After a new list nobody knows what changed in between.
    if (u.replace) {
      for (auto& [key, list] : list_of) tell(list);
    } else {
      for (auto& c : u.changes) {
        auto& object = c.after ? c.after : c.before;
        auto found = list_of.find(watched_key(*object));
        if (found == list_of.end()) continue;
        const tracing::scope span(informer::cause_of(c), "notify pods");
        tell(found->second);
      }
    }
  }
  synced[k] = true;
  std::erase_if(waiting, [this](question& q) {
    if (!complete(*q.wanted)) return false;
    start_task(deliver_result(find_complete(q.wanted), q.answer));
    return true;
  });
}

void sources_state::down(const caf::actor_addr& source) {
  for (int k = 0; k < watched; ++k)
    for (auto it = watchers[k].begin(); it != watchers[k].end();) {
      std::erase_if(it->second, [&](auto& w) { return w.address() == source; });
      if (it->second.empty()) bodies[k].erase(it->first);
      it = it->second.empty() ? watchers[k].erase(it) : std::next(it);
    }
}

namespace {

api::json::object describe(const sources_state& s) {
  api::json::array types;
  for (int k = 0; k < sources_state::kinds; ++k) {
    api::json::object type{{"type", resources[k]}, {"synced", s.synced[k]}, {"objects", s.tables[k].size()}};
    if (k < sources_state::watched) type["watched"] = s.watchers[k].size();
    types.emplace_back(std::move(type));
  }
  return {{"types", std::move(types)},
          {"waiting", listed(s.waiting, [](auto& q) { return api::json::object{{"namespace", q.wanted->ns}}; })}};
}

} // namespace

sources_actor::behavior_type sources(sources_state::self_pointer self, directory::directory_actor dir) {
  self->set_down_handler([self](caf::down_msg& down) { self->state.down(down.source); });
  self->state.directory = dir;
  for (auto* type : resources)
    dependencies(self, dir).follow(type);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](read_atom, const shared<wanted_objects>& wanted) { return self->state.read(wanted); },
      [self](watch_atom, const shared<wanted_objects>& wanted, const caf::actor& who) {
        self->state.watch(*wanted, who);
      },
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
  };
}

} // namespace troupe::actors::kubelet
