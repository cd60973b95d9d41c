#include "actors/framework/controller/steps.hpp"
#include "actors/framework/api_client/call_timer.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/controller/controller.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "policies/api/editors/meta_v1.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/framework/health/problems/near_memory_budget.hpp"
#include "policies/framework/health/problems/near_storage_quota.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

/// A plan is carried out: batch after batch, then a wait until the informers show what was written.
namespace troupe::actors::controller {

namespace {

/// Without this delay, each change of an existing pod would cause another create that fails.
constexpr std::chrono::seconds capacity_retry_delay{5};

apiserver::user identity() { return apiserver::component("system:kube-controller-manager"); }

apiserver::resource_path path_of(const policies::schema::registry& types, const api::group_resource& type) {
  auto* found = types.find_stored(type);
  return {type.group, found ? found->gvk.version : "v1", type.resource};
}

api::json::object delete_options(const controllers::step& s) {
  api::json::object out;
  const metav1::delete_options_editor options(out);
  if (!s.uid.empty()) options.preconditions().set_uid(s.uid);
  if (!s.resource_version.empty()) options.preconditions().set_resource_version(s.resource_version);
  if (s.grace_period_seconds) options.set_grace_period_seconds(*s.grace_period_seconds);
  switch (s.policy) {
  case controllers::propagation::background:
    options.set_propagation_policy("Background");
    break;
  case controllers::propagation::foreground:
    options.set_propagation_policy("Foreground");
    break;
  case controllers::propagation::orphan:
    options.set_propagation_policy("Orphan");
    break;
  case controllers::propagation::unset:
    break;
  }
  return out;
}

/// Of a custom resource controllers change metadata or status. They see it in the version that it was stored in, which
/// may be none that the server takes now.
api::json::object metadata_patch(const api::json::object& body) {
  api::json::object out;
  for (auto name : {"uid", "resourceVersion", "ownerReferences", "finalizers"}) {
    auto* value = api::find(body, {"metadata", name});
    api::set_at(out, {"metadata", name}, value ? *value : api::json::value());
  }
  return out;
}

/// The members of the status that the body has, if the object is still the one that was seen.
api::json::object status_patch(const api::json::object& body) {
  api::json::object out;
  for (auto name : {"uid", "resourceVersion"})
    api::ensure_object(out, {"metadata"})[name] = api::string_at(body, {"metadata", name});
  if (auto* status = body.if_contains("status")) out["status"] = *status;
  return out;
}

/// Other causes of a 403, such as a ServiceAccount that is about to be created, need a quick retry.
bool is_out_of_capacity(const apiserver::reply& r) {
  return r.code == 403 && (apiserver::has_status_cause(r, health::near_memory_budget.reason) ||
                           apiserver::has_status_cause(r, health::near_storage_quota.reason));
}

/// An update that changes nothing keeps its resourceVersion.
bool has_changed(const controllers::step& s, const apiserver::reply& r) {
  if (!r.ok() || !r.object) return false;
  if (s.what != controllers::action::update) return !r.object->deleting();
  return api::string_at(r.object->metadata(), {"resourceVersion"}) !=
         api::string_at(s.body, {"metadata", "resourceVersion"});
}

task<> resize_volume(kubelet::kubelet_client node, std::string handle, std::int64_t bytes) {
  try {
    co_await node.create_volume(policies::volumes::existing_handle(handle), bytes);
    co_return;
  } catch (const request_error& error) {
    // Older nodes accept only the plain handle, which also creates a missing directory.
    if (!kubelet::is_invalid_volume_name(error.cause())) throw;
  }
  co_await node.create_volume(handle, bytes);
}

} // namespace

apiserver::call_ptr call_of(const policies::schema::registry& types, const controllers::step& s) {
  auto who = identity();
  auto path = path_of(types, s.type);
  if (!s.version.empty()) path.version = s.version;
  if (s.metadata_only) return apiserver::merge_patch(who, path, s.key, metadata_patch(s.body));
  if (auto* type = types.find_stored(s.type); type && type->custom) {
    if (s.what == controllers::action::update && s.subresource == "status")
      return apiserver::merge_patch(who, path, s.key, status_patch(s.body), s.subresource);
    if (s.what == controllers::action::update) return apiserver::merge_patch(who, path, s.key, metadata_patch(s.body));
    if (s.what == controllers::action::create) { // In the version that the body names, which need not be stored.
      auto named = api::string_at(s.body, {"apiVersion"});
      path.version = named.substr(named.find('/') + 1);
    }
  }
  switch (s.what) {
    case controllers::action::confirm_allowed:
    case controllers::action::create: return apiserver::create(who, path, s.body);
    case controllers::action::update: return apiserver::update(who, path, s.body, s.subresource);
    case controllers::action::remove: return apiserver::remove(who, path, s.key, delete_options(s));
    case controllers::action::confirm_current:
    case controllers::action::confirm_gone: return apiserver::get(who, path, s.key);
    default: break;
  }
  auto c = *apiserver::list(who, path, s.key.ns);
  if (s.what == controllers::action::confirm_empty) {
    c.query["limit"] = "1";
    return share(std::move(c));
  }
  c.what = apiserver::verb::remove_collection;
  if (auto options = delete_options(s); !options.empty()) {
    c.content_type = "application/json";
    metav1::delete_options_editor(options).set_kind("DeleteOptions").set_api_version("v1");
    c.body = api::json::serialize(options);
  }
  return share(std::move(c));
}

std::string intent_of(const controllers::plan& p) {
  if (p.idle() || !p.reason.empty()) return p.idle() ? std::string() : p.reason;
  if (p.batches.empty()) return "record events";
  constexpr std::string_view verbs[] = {
      "create",        "update",        "delete",              "delete all",
      "create volume", "delete volume", "confirm deletion of", "confirm deletion of all",
      "create"};
  constexpr std::size_t batches_told = 3;
  std::string out;
  for (std::size_t i = 0; i < std::min(p.batches.size(), batches_told); ++i) {
    if (p.batches[i].empty()) continue;
    auto& s = p.batches[i].front();
    auto what = s.subresource.empty() ? s.type.resource : s.subresource + " of " + s.type.resource;
    out += fmt::format("{}{} {}", out.empty() ? "" : ", ", verbs[static_cast<std::size_t>(s.what)], what);
  }
  return out;
}

/// Failures that are what the step wanted.
bool is_success(const controllers::step& s, const apiserver::reply& r) {
  if (s.what == controllers::action::confirm_gone)
    return r.ok() ? r.object && !s.uid.empty() && r.object->uid() != s.uid : r.code == 404;
  if (s.what == controllers::action::confirm_current)
    return r.ok() ? r.object && std::to_string(r.object->revision()) == s.resource_version : r.code == 404;
  if (s.what == controllers::action::confirm_empty) return r.ok() && r.items.empty();
  if (s.what == controllers::action::confirm_allowed)
    return r.ok() && r.object && api::bool_at(r.object->status(), {"allowed"});
  if (r.ok()) return true;
  if (s.what == controllers::action::create) return s.exists_is_success && r.reason() == "AlreadyExists";
  if (s.what == controllers::action::remove)
    return r.code == 404 || (!s.uid.empty() && apiserver::is_uid_conflict(r));
  return false;
}

void controller_state::record(const controllers::event& e, std::string_view object_name, std::string_view error) const {
  if (!recorder || !e.about) return;
  auto message =
      troupe::text::replace_all(troupe::text::replace_all(e.message, "{name}", object_name), "{error}", error);
  auto types = env->types();
  if (auto* type = types->find(api::group_version_kind::parse(e.about->api_version(), e.about->kind())))
    env->note(type->storage, e.about->key(), policies::inspection::stage::reported, what.name + "-controller",
              e.reason + ": " + message);
  events::record(recorder, identity(), what.name + "-controller", {}, *e.about, e.warning, e.reason,
                 std::move(message));
}

task<> controller_state::run_plan(api::object_key key) {
  auto& j = jobs.at(key); // A job is erased only after `finish`.
  for (auto& steps : j.plan.batches) {
    co_await run_batch(key, std::move(steps));
    if (j.error) break;
  }
  if (j.error && j.plan.after_failure) co_await run_batch(key, j.plan.after_failure(*j.error));
  finish(key);
}

task<> controller_state::run_batch(const api::object_key& key, controllers::batch steps) {
  auto& j = jobs.at(key);
  j.api_unreachable = false;
  // Steps that are sent together are also committed together, and cause fewer passes of other controllers.
  for (auto next = steps.begin(); next != steps.end() && !j.api_unreachable;) {
    const auto calls_of_key = std::max<std::size_t>(1, config.calls_max / jobs.size());
    std::vector<task<>> concurrent;
    for (; next != steps.end() && j.open < calls_of_key; ++next, ++j.open) {
      if (next->what == controllers::action::make_volume || next->what == controllers::action::remove_volume)
        concurrent.push_back(run_on_node(key, *next));
      else
        concurrent.push_back(run_on_api(key, *next));
    }
    co_await when_all(std::move(concurrent));
  }
}

task<> controller_state::run_on_api(const api::object_key& key, const controllers::step& s) {
  if (!api) {
    --jobs.at(key).open;
    jobs.at(key).api_unreachable = true;
    co_return step_failed(key, s, "the API server is not available");
  }
  auto call = call_of(*env->types(), s);
  const apiserver::call_timer timer(call->what);
  const auto sent = env->now();
  const apiserver::client server(self->core(), api, config.call_timeout);
  const auto response = co_await server.execute(std::move(call)).or_error();
  --jobs.at(key).open;
  timer.finish(response ? (*response)->code : 0);
  if (!response) {
    jobs.at(key).api_unreachable = true;
    co_return step_failed(key, s, text_of(response.error()));
  }
  note(key, s, **response, sent);
  step_done(key, s, **response);
}

task<> controller_state::run_on_node(const api::object_key& key, const controllers::step& s) {
  kubelet::kubelet_actor handle;
  try {
    handle = co_await directory::client(self->core(), directory, config.call_timeout).find(roles::kubelet_of(s.node));
    const kubelet::kubelet_client node(self->core(), handle, config.call_timeout);
    if (s.subresource == "resize") co_await resize_volume(node, s.key.name, s.bytes);
    else if (s.what == controllers::action::make_volume) co_await node.create_volume(s.key.name, s.bytes);
    else co_await node.remove_volume(s.key.name);
    if (s.on_success) record(*s.on_success, s.key.name, {});
  } catch (const request_error& error) {
    step_failed(key, s, handle ? user_text(error.cause()) : "node " + s.node + " is not connected");
  }
  --jobs.at(key).open;
}

void controller_state::note(const api::object_key& key, const controllers::step& s, const apiserver::reply& r,
                            api::time_point sent) {
  bool made = s.what == controllers::action::create;
  if (!r.ok() || !r.object || (!made && s.what != controllers::action::remove)) return;
  env->steps().note(api::storage_key(s.type, made ? r.object->key() : s.key), sent,
                    policies::inspection::stage::reconciled, made ? r.object->revision() : 0, what.name + " controller",
                    (made ? "created for " : "deleted for ") + what.key_type().resource + " " + key.text());
}

void controller_state::step_done(const api::object_key& key, const controllers::step& s, const apiserver::reply& r) {
  const bool review = s.what == controllers::action::confirm_allowed;
  auto& j = jobs.at(key);
  const bool created = s.what == controllers::action::create;
  if (is_out_of_capacity(r) && created && j.owner && s.type.resource == "pods") {
    out_of_capacity[key] = {j.owner, self->clock().now() + capacity_retry_delay};
    j.plan.look_again_after(capacity_retry_delay);
  }
  if (!is_success(s, r)) {
    const auto code = r.reason() == "AlreadyExists" ? error_code::already_exists : error_code::unknown;
    if (!r.ok()) return step_failed(key, s, std::string(r.message()), code);
    if (s.what == controllers::action::confirm_current)
      return step_failed(key, s, "the cache of " + s.type.text() + " is outdated");
    return step_failed(key, s, review ? "access is not allowed" : s.type.text() + " still exist");
  }
  if (review || s.what == controllers::action::confirm_gone || s.what == controllers::action::confirm_current) return;
  if (created && unconfirmed) unconfirmed->confirm(key, s.key.name);
  if (j.owner && has_changed(s, r)) loops.written(*j.owner, s, self->clock().now());
  std::string_view object_name = s.key.name;
  if (r.ok() && r.object && r.object->kind() != "Status") {
    object_name = r.object->name();
    if (r.object->revision() > 0 && what.types.end() != std::find(what.types.begin(), what.types.end(), s.type))
      j.echoes.push_back({s.type, r.object->key(), {}, r.object->revision(), created});
  } else if (s.what == controllers::action::remove && !s.uid.empty()) {
    j.echoes.push_back({s.type, s.key, s.uid, 0});
  }
  if (s.on_success) record(*s.on_success, object_name, {});
}

void controller_state::step_failed(const api::object_key& key, const controllers::step& s, const std::string& why,
                                   error_code code) {
  auto& j = jobs.at(key);
  // The error is not logged, because a webhook can quote the object. Events and health problems have it.
  spdlog::debug("controller: step_failed name={} key={} type={}", what.name, key.text(), s.type.text());
  tracing::set_failed();
  if (!j.error) j.error.emplace(code, why.empty() ? "failed" : why);
  if (s.on_failure) record(*s.on_failure, s.key.name, why);
}

bool controller_state::shown(const echo& e) const {
  auto object = view.of(e.type).find(e.key);
  if (!e.uid.empty()) return !object || object->uid() != e.uid || object->deleting();
  // What is not there any more is shown, too; what is not there yet is not.
  auto told = seen.find(e.type);
  return (object && object->revision() >= e.revision) || (told != seen.end() && told->second >= e.revision);
}

void controller_state::finish(const api::object_key& key) {
  auto& j = jobs.at(key);
  auto now = self->clock().now();
  const std::chrono::duration<double> took = now - j.begun;
  meter->work->observe(took.count());
  report_result(key, j.error ? j.error->message() : "");
  if (!j.error) {
    queue.forget(key);
  } else {
    queue.retry(key, now);
    causes.retry(key);
    meter->retries->fetch_add(1, std::memory_order_relaxed);
  }
  // After failures too: retries may be far apart.
  if (j.plan.requeue_after) {
    const auto delay = std::chrono::duration_cast<policies::queueing::duration>(*j.plan.requeue_after);
    queue.add_after(key, now, delay);
    // The passes of nodes and of keys without an object are periodic.
    if (j.owner && what.key_type().resource != "nodes") causes.add_after(key, now, delay);
  }
  std::erase_if(j.echoes, [this](auto& e) { return shown(e); });
  if (j.echoes.empty()) return release(key);
  const tracing::scope untraced({}, "echo_timeout");
  self->after("echo_timeout", config.echo_timeout, [this, key, round = j.round] { echo_timed_out(key, round); });
}

void controller_state::echo_timed_out(const api::object_key& key, std::uint64_t round) {
  const auto found = jobs.find(key);
  if (found == jobs.end() || found->second.round != round || found->second.echoes.empty()) return;
  const auto& j = found->second;
  if (std::ranges::none_of(j.echoes, &echo::created) || self->clock().now() - j.begun >= config.creation_echo_timeout)
    return release(key);
  report_result(key, "its informer does not show an object that it has created");
  queue.add(key); // The next pass clears the problem.
  self->after("echo_timeout", config.echo_timeout, [this, key, round] { echo_timed_out(key, round); });
}

void controller_state::release(const api::object_key& key) {
  auto copy = key;
  jobs.erase(copy);
  queue.done(copy);
  pump();
}

void controller_state::check_echoes() {
  std::vector<api::object_key> ready;
  for (auto& [key, j] : jobs) {
    if (j.open > 0 || j.echoes.empty()) continue;
    std::erase_if(j.echoes, [this](auto& e) { return shown(e); });
    if (j.echoes.empty()) ready.push_back(key);
  }
  for (auto& key : ready) {
    jobs.erase(key);
    queue.done(key);
  }
}

} // namespace troupe::actors::controller
