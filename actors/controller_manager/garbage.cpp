#include "actors/controller_manager/garbage.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/controller/steps.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/batching.hpp"
#include "actors/framework/informer/cause.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/framework/health/problems/garbage_collection_failing.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>
#include <utility>

namespace troupe::actors::controller {

namespace {

constexpr std::size_t in_work_max = 32, lookups_max = 8;
/// So many objects are looked at for one message.
constexpr std::size_t looks_in_turn = 1024;

/// Where an owner is read: its type by kind, its namespace if it has one. Nowhere if the type is not served, or if the
/// owner has a namespace and the dependent has none.
std::optional<std::pair<apiserver::resource_path, api::object_key>> place_of(const policies::schema::registry& types,
                                                                             const controllers::owner_reference& o,
                                                                             const std::string& ns) {
  auto* type = types.find(api::group_version_kind::parse(o.api_version, o.kind));
  if (!type || !type->stored() || (type->namespaced && ns.empty())) return std::nullopt;
  return std::pair{apiserver::resource_path{type->gvk.group, type->gvk.version, type->resource.resource},
                   api::object_key{type->namespaced ? ns : "", o.name}};
}

std::set<std::string> dependent_uids(const controllers::owner_graph& graph, std::string_view owner_uid) {
  std::set<std::string> out;
  for (const auto* each : graph.dependents(owner_uid))
    out.emplace(each->object->uid());
  return out;
}

std::string failure_text(const apiserver::reply& r) { return fmt::format("{} (status {})", r.message(), r.code); }

} // namespace

/// Events have no dependents and are nobody's; they end by their own time.
void garbage_state::types_changed(const policies::schema::registry& types) {
  std::set<api::group_resource> now;
  for (auto& type : types.all())
    if (type.stored() && type.storage != api::group_resource{"", "events"}) now.insert(type.storage);
  types_known = types.complete();
  for (auto& type : now)
    if (!expected.contains(type))
      dependencies(self, directory).follow(type.text(), {}, [this, type](const informer::dated_informer_actor& source) {
        readable.set_informer(type, source);
      });
  for (auto& type : expected)
    if (!now.contains(type)) {
      dependencies(self, directory).forget(roles::informer_of(type.text()));
      readable.forget(type);
    }
  expected = std::move(now);
  std::erase_if(seen, [this](auto& type) { return !expected.contains(type); });
  remote.set_types(types);
  pump();
}

remote_objects::callbacks garbage_state::remote_callbacks() {
  return {.put = [this](const api::group_resource& type, const api::object_ptr& object) { put(type, object); },
          .remove = [this](const api::object& object) { remove(object); },
          .listed =
              [this](bool recovered) {
                if (recovered)
                  for (const auto& each : failing) queue.add(each.first);
                pump();
              }};
}

void garbage_state::process_backlog() {
  backlog.process([this](const informer::update& u) { changed(u); });
  backlog.empty() ? pump() : self->defer("process_backlog", [this] { process_backlog(); });
}

void garbage_state::add_key(const std::string& uid, const tracing::context& cause) {
  queue.add(uid);
  causes.add(uid, cause);
}

void garbage_state::put(const api::group_resource& type, const api::object_ptr& object, const tracing::context& cause) {
  for (auto& uid : graph.put(type, object)) add_key(uid, cause);
}

void garbage_state::remove(const api::object& object, const tracing::context& cause) {
  if (const std::string own(object.uid()); failing.contains(own)) queue.add(own);
  for (auto& uid : graph.erase(object)) {
    if (!graph.has_dependents(uid)) absent.erase(uid); // Nobody asks for it any more.
    add_key(uid, cause);
  }
}

void garbage_state::changed(const informer::update& u) {
  if (u.replace && seen.contains(u.type))
    for (const auto& removal : informer::removals(graph.objects_of(u.type), u)) remove(*removal.before);
  for (auto& c : u.changes) {
    const auto cause = informer::cause_of(c);
    if (c.before && (!c.after || c.after->uid() != c.before->uid())) remove(*c.before, cause);
    if (c.after) put(u.type, c.after.pointer(), cause);
  }
  // The deletion of an unreadable object arrives as an empty update, and owners may be waiting for it.
  if (u.changes.empty())
    for (const auto& each : failing) queue.add(each.first);
  if (expected.contains(u.type)) seen.insert(u.type);
}

void garbage_state::pump() {
  // With a type missing, owners would look gone that are only not known yet. Where nothing is to be done, `work` ends
  // at once and comes back here: the loop below takes the next one.
  if (pumping || !types_known || seen.size() < expected.size() || !backlog.empty() || !api) return;
  const tracing::scope untraced({}, "pump");
  pumping = true;
  auto now = self->clock().now();
  std::size_t begun = 0;
  while (in_work < tunable("garbage.workers", in_work_max) && begun < looks_in_turn) {
    auto uid = queue.take(now);
    if (!uid) break;
    ++in_work;
    ++begun;
    const auto span = causes.take(*uid, now, "collect");
    if (const auto* node = tracing::is_active() ? graph.find(*uid) : nullptr)
      tracing::set_detail(node->type.text() + "/" + node->object->key().text());
    start_task(work(std::move(*uid)));
  }
  pumping = false;
  // Others have their turn before the rest.
  if (begun == looks_in_turn && !std::exchange(continuing, true))
    self->defer("continue", [this] {
      continuing = false;
      pump();
    });
  if (auto due = queue.next_due(); due && (!armed || *due < *armed)) {
    armed = due;
    self->after("requeue", std::max<caf::timespan>(*due - now, caf::timespan{0}), [this] {
      if (armed <= self->clock().now()) armed.reset();
      pump();
    });
  }
}

task<> garbage_state::work(std::string uid) {
  std::string error;
  auto decided = controllers::plan_garbage({graph, absent}, uid);
  while (!decided.verify.empty()) {
    co_await verify(uid, decided.verify, error);
    if (!error.empty()) co_return done(uid, error);
    decided = controllers::plan_garbage({graph, absent}, uid);
  }
  const auto* owner = graph.find(uid);
  // A plan that has a continuation keeps the owner's finalizer, so it need not know all dependents.
  const auto continuation = decided.steps.requeue_after;
  if (owner && owner->object->deleting() && !decided.steps.batches.empty() && !continuation) {
    const bool confirmed = co_await confirm_dependents(owner->object, error);
    if (!confirmed && error.empty()) add_key(uid, tracing::current());
    if (!confirmed) co_return done(uid, error);
  }
  for (const auto& batch : decided.steps.batches) {
    std::vector<task<>> requests;
    for (const auto& step : batch) requests.push_back(run_step(step, error));
    co_await when_all(std::move(requests));
    if (!error.empty()) break;
  }
  if (continuation && error.empty()) {
    queue.add_after(uid, self->clock().now(), *continuation);
    causes.retry(uid);
  }
  done(uid, error);
}

task<bool> garbage_state::confirm_dependents(api::object_ptr owner, std::string& error) {
  const std::string ns(owner->ns());
  const auto planned = dependent_uids(graph, owner->uid());
  const auto types = env->types();
  std::set<std::string> current;
  try {
    current = co_await remote.load_dependents(owner);
    co_await readable.confirm(*types, ns, config.call_timeout);
  } catch (const request_error& failure) {
    error = "cannot read all objects that may be its dependents: " + text_of(failure.cause());
    co_return false;
  }
  current.merge(dependent_uids(graph, owner->uid()));
  co_return bool(api) && backlog.empty() && std::ranges::includes(planned, current);
}

task<> garbage_state::verify(const std::string& uid, std::vector<controllers::owner_reference>& owners,
                             std::string& error) {
  const auto* node = graph.find(uid);
  const std::string ns(node ? node->object->ns() : "");
  // One object can name thousands of owners, whose lookups must not crowd out the requests of other clients.
  while (!owners.empty() && error.empty()) {
    std::vector<task<>> lookups;
    for (; !owners.empty() && lookups.size() < tunable("garbage.lookups", lookups_max); owners.pop_back())
      lookups.push_back(look_up(std::move(owners.back()), ns, error));
    co_await when_all(std::move(lookups));
  }
}

task<> garbage_state::look_up(controllers::owner_reference owner, const std::string& ns, std::string& error) {
  const auto remote_type = remote.type_of(owner, ns);
  if (remote_type) {
    try {
      const bool exists = co_await remote.load_owner(*remote_type, owner, ns);
      if (!exists) absent.add(owner, ns);
    } catch (const request_error& failure) {
      error = user_text(failure.cause());
    }
    co_return;
  }
  const auto place = place_of(*env->types(), owner, ns);
  if (!place) {
    // Such an owner may exist, so its dependents must stay.
    error = fmt::format("its owner {} has the type {} {}, which is unknown or cannot own it", owner.name,
                        owner.api_version, owner.kind);
    co_return;
  }
  const auto get = apiserver::get(apiserver::component("system:kube-controller-manager"), place->first, place->second);
  try {
    const auto reply = co_await api_client().execute(get);
    if (reply->code == 404 || (reply->ok() && reply->object->uid() != owner.uid)) co_return absent.add(owner, ns);
    error = reply->ok() ? "the informer does not show its owner " + owner.name : failure_text(*reply);
  } catch (const request_error& failure) {
    error = failure.what();
  }
}

task<> garbage_state::run_step(const controllers::step& step, std::string& error) {
  if (remote.has_type(step.type)) {
    try {
      co_await remote.execute(env->types(), step);
    } catch (const request_error& failure) {
      error = user_text(failure.cause());
    }
    co_return;
  }
  const auto request = call_of(*env->types(), step);
  const auto reply = co_await api_client().execute(request).or_error();
  if (!reply || !is_success(step, **reply)) error = reply ? failure_text(**reply) : text_of(reply.error());
}

void garbage_state::done(const std::string& uid, const std::string& error) {
  --in_work;
  if (const auto* node = error.empty() ? nullptr : graph.find(uid)) {
    queue.retry(uid, self->clock().now());
    causes.retry(uid);
    const auto& subject = failing[uid] = node->type.text() + "/" + node->object->key().text();
    problems.raise(health::garbage_collection_failing, subject, error, failure_grace);
  } else {
    queue.forget(uid);
    if (const auto reported = failing.extract(uid))
      problems.clear(health::garbage_collection_failing, reported.mapped());
  }
  queue.done(uid);
  pump();
}

namespace {

api::json::object describe(const garbage_state& s) {
  auto now = s.self->clock().now();
  return {{"apiServer", bool(s.api)},
          {"synced", s.seen.size() == s.expected.size() && s.backlog.empty()},
          {"ownersGone", s.absent.size()},
          {"ready", s.queue.ready()},
          {"inWork", s.in_work},
          {"later", listed(s.queue.later(), [&](auto& each) {
             return api::json::object{{"uid", each.second},
                                      {"failures", s.queue.failures(each.second)},
                                      {"dueInMs", milliseconds_between(now, each.first)}};
           })}};
}

} // namespace

garbage_collector_actor::behavior_type garbage_collector(garbage_state::self_pointer self, environment_ptr env,
                                                         directory::directory_actor directory,
                                                         controller_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = config;
  informer::accept_batches(*self);
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, s.api, [&s] { s.pump(); });
  s.directory = directory;
  s.types_changed(*s.env->types());
  needs.subscribe(roles::resource_types);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](changed_atom, const shared<informer::update>& u) {
        self->state.readable.invalidate(u->type);
        if (self->state.backlog.add(u)) self->state.process_backlog();
      },
      [=](changed_atom, const types::type_set& now) { self->state.types_changed(*now.types); },
  };
}

} // namespace troupe::actors::controller
