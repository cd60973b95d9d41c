#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/watch/body_client.hpp"
#include "actors/proxy/interface/gateways.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/framework/health/problems/ingress_secret_unavailable.hpp"
#include "policies/proxy/interface/peer.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include <algorithm>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::node_api {

/// Keeps the certificate and key of a Secret that has left the informer until its deletion is confirmed, because the
/// informer also omits unreadable Secrets. Passwords and CAs are not kept: an unreadable version may revoke access.
class retained_certificates {
public:
  /// Applies an update of Secrets, and returns the keys that are newly retained.
  [[nodiscard]] std::vector<api::object_key> apply(const informer::update& update);
  [[nodiscard]] api::object_ptr find(const api::object_key& key) const { return retained_.find(key); }
  void release(const api::object_key& key) { retained_.erase(key); }
  /// Returns the informer's Secrets together with the retained ones.
  [[nodiscard]] api::object_table secrets() const;

private:
  api::object_table readable_, retained_;
};

std::vector<api::object_key> retained_certificates::apply(const informer::update& update) {
  const auto unlisted = update.replace ? informer::removals(readable_, update) : std::vector<informer::change>();
  informer::apply(readable_, update);
  for (const auto& change : update.changes)
    if (change.after) release(change.after->key());
  std::vector<api::object_key> added;
  for (const auto& change : update.replace ? unlisted : update.changes) {
    if (change.after || !change.before || readable_.find(change.before->key())) continue;
    if (change.before->is_partial()) continue; // A Secret with a certificate is complete.
    const auto data = corev1::secret(*change.before).data();
    if (data["tls.key"].empty()) continue;
    api::json::object body(change.before->body(), api::json::storage_ptr());
    body["data"] = api::json::object{{"tls.crt", data["tls.crt"]}, {"tls.key", data["tls.key"]}};
    retained_.put(api::object::make(std::move(body)));
    added.push_back(change.before->key());
  }
  return added;
}

api::object_table retained_certificates::secrets() const {
  auto out = readable_;
  for (const auto& each : retained_)
    out.put(each);
  return out;
}

namespace {

using source_tables = std::vector<api::object_table>;

/// How the objects of a type are made: each from the object with its key in the first source.
struct recipe {
  api::group_resource type;
  std::vector<api::group_resource> sources;
  /// False: there are no objects.
  bool (*wanted)(const source_tables&);
  /// The objects of the first source that a change in another one concerns.
  std::vector<api::object_ptr> (*concerned)(const source_tables&, std::size_t source, const api::object&);
  std::optional<api::json::object> (*make)(const source_tables&, const api::object&);
};

std::vector<api::object_ptr> concerned_ingresses(const source_tables& from, std::size_t source,
                                                 const api::object& changed) {
  std::vector<api::object_ptr> out;
  if (source == 1) {
    for (auto& each : from[0])
      out.push_back(each);
  } else {
    out = from[0].in_namespace(changed.ns());
    std::erase_if(out, [&](auto& each) { return !policies::ingress::uses_secret(*each, changed.name()); });
  }
  return out;
}

const std::vector<recipe>& recipes() {
  static const std::vector<recipe> all{
      {policies::network_policy::peers_type,
       {{"", "pods"}, policies::network_policy::policies_type},
       [](const source_tables& from) { return !from[1].empty(); },
       [](const source_tables&, std::size_t, const api::object&) { return std::vector<api::object_ptr>{}; },
       [](const source_tables&, const api::object& pod) { return policies::network_policy::peer_of(pod); }},
      {policies::ingress::served_type,
       {policies::ingress::ingresses_type, policies::ingress::classes_type, {"", "secrets"}},
       [](const source_tables& from) { return !from[0].empty(); },
       concerned_ingresses,
       [](const source_tables& from, const api::object& ingress) {
         return policies::ingress::served_copy(ingress, from[1], from[2]);
       }},
      {policies::ingress::ports_type,
       {policies::ingress::served_type},
       [](const source_tables&) { return true; },
       [](const source_tables&, std::size_t, const api::object&) { return std::vector<api::object_ptr>{}; },
       [](const source_tables&, const api::object& served) { return policies::ingress::ports_of(served); }}};
  return all;
}

using excerpts_actor = caf::typed_actor<
    /// Subscribes the actor, as with an informer. The node name is ignored.
    caf::reacts_to<watch_atom, caf::actor, std::string>,
    /// Responds with the revision once all sources are up to date.
    caf::replies_to<read_atom, std::int64_t>::with<std::int64_t>,
    /// Objects of a source have changed.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// The resource types have changed.
    caf::reacts_to<changed_atom, types::type_set>>;

struct excerpts_state {
  static inline const char* name = "excerpts";
  using self_pointer = stateful<excerpts_state, excerpts_actor::base>*;
  explicit excerpts_state(self_pointer s) : self(s) {}

  void follow(const api::group_resource& type);
  void changed(const informer::update& u);
  void secrets_changed(informer::update u);
  task<> confirm_deletion(api::object_key key);
  void remake(const api::object_key& key, std::vector<informer::change>& changes);
  [[nodiscard]] std::vector<object_handle> partial_secrets(const api::object_key& key) const;
  task<> remake_with_secrets(api::object_key key);
  void keep(const api::object_key& key, std::optional<api::json::object> body, std::vector<informer::change>& changes);
  void types_changed(const policies::schema::registry& types);
  void remake_gateways();
  void publish(std::vector<informer::change> changes);
  void greet(const caf::actor& subscriber) const;
  task<std::int64_t> read();
  [[nodiscard]] bool synced() const { return greeted; }

  self_pointer self;
  directory::directory_actor directory;
  const recipe* how = nullptr;
  std::optional<ingress::gateway_copies> gateways;       ///< among the served ingresses
  bool gateways_due = false;                             ///< A call of `remake_gateways` is scheduled.
  bool greeted = false;                                  ///< all sources have been seen, and subscribers told
  std::vector<informer::dated_informer_actor> informers; ///< of the sources
  source_tables from;
  std::set<std::size_t> seen; ///< sources whose first update is in
  retained_certificates certificates;
  watch_cache::watch_cache_actor secret_cache;
  std::set<api::object_key> loading; ///< Ingresses that keep their previous copy until their Secrets are read
  bool wanted = false;
  api::object_table objects;
  std::int64_t revision = 1; ///< counts the updates
  std::vector<caf::actor> subscribers;
};

void excerpts_state::follow(const api::group_resource& type) {
  dependencies(self, directory).follow(type.text(), {}, [this, type](const informer::dated_informer_actor& provider) {
    for (std::size_t i = 0; i < informers.size(); ++i)
      if (how->sources[i] == type) informers[i] = provider;
  });
}

void excerpts_state::remake(const api::object_key& key, std::vector<informer::change>& changes) {
  if (!partial_secrets(key).empty()) {
    if (loading.insert(key).second) start_task(remake_with_secrets(key));
    return;
  }
  auto original = wanted ? from[0].find(key) : nullptr;
  keep(key, original ? how->make(from, *original) : std::nullopt, changes);
}

std::vector<object_handle> excerpts_state::partial_secrets(const api::object_key& key) const {
  std::vector<object_handle> out;
  if (const auto original = gateways ? from[0].find(key) : nullptr)
    for (const auto secret_name : policies::ingress::annotated_secrets(*original))
      if (auto secret = from[2].find({key.ns, std::string(secret_name)}); secret && secret->is_partial())
        out.emplace_back(std::move(secret));
  return out;
}

/// If the Ingress stops using partial Secrets meanwhile, that change has already updated its copy.
task<> excerpts_state::remake_with_secrets(api::object_key key) {
  const caf::timespan timeout = std::chrono::seconds(10), backoff = std::chrono::seconds(1);
  const auto subject = "ingresses.networking.k8s.io/" + key.text();
  std::vector<informer::change> changes;
  for (auto partial = partial_secrets(key); !partial.empty(); partial = partial_secrets(key)) {
    const watch_cache::body_client bodies(self->core(), secret_cache, timeout);
    const auto loaded = co_await bodies.load(partial, 0).or_error();
    if (!loaded) {
      health::reporter(*self).set(health::ingress_secret_unavailable, subject,
                                  "the Secrets of the Ingress cannot be read: " + text_of(loaded.error()));
      co_await wait_for(self->core(), backoff);
    } else if (std::ranges::equal(partial, partial_secrets(key), {}, &object_handle::pointer,
                                  &object_handle::pointer)) {
      auto tables = from;
      for (const auto& secret : (*loaded)->objects)
        tables[2].put(secret);
      keep(key, how->make(tables, *from[0].find(key)), changes);
      break;
    }
  }
  health::reporter(*self).set(health::ingress_secret_unavailable, subject, "");
  loading.erase(key);
  publish(std::move(changes));
}

void add_projected_change(std::vector<informer::change>& changes, informer::change added) {
  if (tracing::is_active()) tracing::note_cause(informer::change_key(added));
  changes.push_back(std::move(added));
}

/// Work on all objects at once continues the first trace in its update.
tracing::context first_cause_in(const informer::update& u) {
  if (u.replace || !tracing::has_causes()) return {};
  for (const auto& each : u.changes)
    if (const auto cause = informer::cause_of(each)) return cause;
  return {};
}

void excerpts_state::keep(const api::object_key& key, std::optional<api::json::object> body,
                          std::vector<informer::change>& changes) {
  auto before = objects.find(key);
  if (!body) {
    if (before) add_projected_change(changes, {before, {}});
    return objects.erase(key);
  }
  // Filtered caches count on from the highest revision, and need room for that.
  auto sum = static_cast<std::int64_t>(std::hash<std::string>{}(api::json::serialize(*body)) >> 2) + 1;
  if (before && before->revision() == sum) return;
  auto after = api::object::make(std::move(*body), sum);
  objects.put(after);
  add_projected_change(changes, {before, after});
}

void excerpts_state::changed(const informer::update& u) {
  auto source = static_cast<std::size_t>(std::ranges::find(how->sources, u.type) - how->sources.begin());
  if (gateways) {
    gateways->changed(u);
    // Changes come in bursts: all that wait in the mailbox make one round.
    if (gateways->stale() && !std::exchange(gateways_due, true)) {
      const tracing::scope span(first_cause_in(u), "projection");
      self->defer("update_gateways", [this] {
        gateways_due = false;
        remake_gateways();
      });
    }
  }
  if (source == from.size()) return;
  informer::apply(from[source], u);
  seen.insert(source);
  if (seen.size() < from.size()) return;
  bool was_wanted = std::exchange(wanted, how->wanted(from));
  std::vector<informer::change> changes;
  if (u.replace || wanted != was_wanted) {
    const tracing::scope span(first_cause_in(u), "projection");
    for (auto& table : {api::object_table(objects), wanted ? from[0] : api::object_table{}})
      for (auto& each : table)
        if (!gateways || !ingress::gateway_copies::is_copy(*each)) remake(each->key(), changes);
  } else if (wanted) {
    for (auto& c : u.changes) {
      const tracing::scope span(informer::cause_of(c), "projection");
      auto& any = c.after ? c.after : c.before;
      for (auto& each : source == 0 ? std::vector{any.pointer()} : how->concerned(from, source, *any))
        remake(each->key(), changes);
    }
  }
  publish(std::move(changes));
}

void excerpts_state::secrets_changed(informer::update u) {
  const auto missing = certificates.apply(u);
  u.all = certificates.secrets();
  changed(u);
  for (const auto& key : missing)
    start_task(confirm_deletion(key));
}

task<> excerpts_state::confirm_deletion(api::object_key key) {
  const caf::timespan interval = std::chrono::seconds(5);
  const std::int64_t any_revision = 0; // The cache is never behind its informer.
  const auto retained = certificates.find(key);
  if (!retained) co_return;
  bool deleted = false;
  try {
    if (secret_cache) {
      const auto found =
          co_await watch_cache::client(self->core(), secret_cache, interval).get(key.ns, key.name, any_revision);
      deleted = !found;
    }
  } catch (const request_error& error) {
    // The cache reports the health problem.
    spdlog::debug("excerpts: certificate_retained secret={} error=\"{}\"", key.text(), error.what());
  }
  if (certificates.find(key) != retained) co_return;
  if (!deleted) {
    self->after("confirm_deletion", interval, [this, key] { start_task(confirm_deletion(key)); });
    co_return;
  }
  certificates.release(key);
  changed({{"", "secrets"}, false, 0, {{retained, {}}}, certificates.secrets()});
}

/// The informer of Secrets, which is followed already, greets a second time.
void excerpts_state::types_changed(const policies::schema::registry& types) {
  for (auto& type : gateways.value().types_changed(types))
    follow(type);
  remake_gateways();
}

void excerpts_state::remake_gateways() {
  std::vector<informer::change> changes;
  if (gateways && gateways->stale() && gateways->synced()) {
    auto copies = gateways->make();
    for (auto& each : api::object_table(objects))
      if (ingress::gateway_copies::is_copy(*each) && !copies.contains(each->key()))
        keep(each->key(), std::nullopt, changes);
    for (auto& [key, body] : copies)
      keep(key, std::move(body), changes);
  }
  publish(std::move(changes));
}

/// Nothing is told before all is known: a proxy that runs would lose what is missing.
void excerpts_state::publish(std::vector<informer::change> changes) {
  if (!greeted) {
    greeted =
        seen.size() == from.size() && loading.empty() && (!gateways || (gateways->synced() && !gateways->stale()));
    if (!greeted) return;
    for (auto& each : subscribers)
      greet(each);
  } else if (!changes.empty()) {
    auto message = share(informer::update{how->type, false, ++revision, std::move(changes), objects});
    for (auto& each : subscribers)
      actors::notify(each, changed_atom::value, message);
  }
}

void excerpts_state::greet(const caf::actor& subscriber) const {
  informer::update first{how->type, true, revision, {}, objects};
  for (auto& each : objects)
    first.changes.push_back({{}, each});
  actors::notify(subscriber, changed_atom::value, share(std::move(first)));
}

/// Returns the revision after every source has delivered the changes that were committed before the request.
task<std::int64_t> excerpts_state::read() {
  const caf::timespan timeout = std::chrono::seconds(4);
  for (const auto& source : informers) { // Its size is fixed at the start.
    if (!synced() || !source) throw request_error(make_error(errc::unavailable, how->type.text()));
    co_await informer::client(self->core(), source, timeout).wait_for_revision(-1);
  }
  remake_gateways();
  co_return revision;
}

excerpts_actor::behavior_type excerpts(excerpts_state::self_pointer self, const directory::directory_actor& directory,
                                       const api::group_resource& type) {
  auto& s = self->state;
  s.how = &*std::ranges::find(recipes(), type, &recipe::type);
  s.directory = directory;
  if (type == policies::ingress::served_type) {
    s.gateways.emplace();
    dependencies(self, directory).bind(roles::watch_cache_of("secrets"), s.secret_cache);
    dependencies(self, directory).subscribe(roles::resource_types);
  }
  s.from.resize(s.how->sources.size());
  s.informers.resize(s.how->sources.size());
  self->set_down_handler([self](caf::down_msg& down) {
    std::erase_if(self->state.subscribers, [&](auto& each) { return each.address() == down.source; });
  });
  for (auto& source : s.how->sources)
    s.follow(source);
  // The handle is untyped, because the role's interface also has the messages that feed a real informer.
  directory::offer(directory, roles::informer_of(type.text()), self->core().subscriber());
  tell_state(self, [self] {
    auto& state = self->state;
    return api::json::object{{"type", state.how->type.text()},
                             {"synced", state.synced()},
                             {"objects", state.objects.size()},
                             {"subscribers", state.subscribers.size()}};
  });
  return {
      [self](watch_atom, const caf::actor& subscriber, const std::string&) {
        self->monitor(subscriber);
        self->state.subscribers.push_back(subscriber);
        if (self->state.synced()) self->state.greet(subscriber);
      },
      [self](read_atom, std::int64_t) { return self->respond_with(self->state.read()); },
      [self](changed_atom, const shared<informer::update>& u) {
        u->type == api::group_resource{"", "secrets"} ? self->state.secrets_changed(*u) : self->state.changed(*u);
      },
      [self](changed_atom, const types::type_set& now) { self->state.types_changed(*now.types); },
  };
}

} // namespace

const std::vector<api::group_resource>& excerpt_types() {
  static const std::vector<api::group_resource> all{policies::network_policy::peers_type,
                                                    policies::ingress::served_type, policies::ingress::ports_type};
  return all;
}

bool is_excerpt(const api::group_resource& type) {
  return std::ranges::find(excerpt_types(), type) != excerpt_types().end();
}

caf::actor spawn_excerpts(caf::local_actor& parent, const directory::directory_actor& directory,
                          const api::group_resource& type) {
  return any_actor(parent.spawn(excerpts, directory, type)).handle();
}

} // namespace troupe::actors::node_api
