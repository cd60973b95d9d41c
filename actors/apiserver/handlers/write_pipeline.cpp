#include "actors/apiserver/handlers/write_pipeline.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/apiserver/admission/optional_plugins.hpp"
#include "policies/apiserver/authorization/escalation.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/apiserver/interface/storage_migration.hpp"
#include "policies/apiserver/pod_security/evaluate.hpp"
#include "policies/apiserver/strategy/strategy.hpp"
#include "policies/framework/settings_objects.hpp"
#include <set>

namespace troupe::actors::apiserver {

namespace pipeline = policies::pipeline;

namespace {

bool writes_settings(const operation& op, std::string_view name) {
  const auto& type = op.type->storage;
  return policies::stored_settings::is_settings_object(type.group, type.resource, op.what->ns, name);
}

/// The settings define authentication, so a user who can change them can get every permission.
api::result<void> require_administrator(const operation& op, std::string_view name,
                                        const policies::admission::permission& may) {
  if (may("*", {"*", "*"}, "", "")) return {};
  return api::failure(api::forbidden(op.type->storage, name, "only a cluster-admin can change the cluster's settings"));
}

/// Whether a storage version migration writes the object as it is.
bool is_rewrite(const write& x) {
  return x.outcome == pipeline::update_outcome::unchanged &&
         pipeline::is_storage_migration(x.op->what->who.name, x.op->manager);
}

api::result<void> check_settings(const write& x, const server_context& server,
                                 const policies::admission::permission& may) {
  const auto name = api::string_at(*x.body, {"metadata", "name"});
  auto allowed = require_administrator(*x.op, name, may);
  if (!allowed || !server.validate_settings || name != policies::stored_settings::object_name) return allowed;
  return server.validate_settings(*x.body, x.op->type->storage.resource == "secrets");
}

/// Rejects a write that admission might check against outdated objects. Deletions and most updates depend only on
/// namespaces, which are never suspended.
api::result<void> require_current_view(const write& x, const memory_budget& budget) {
  if (!budget.has_suspended_types()) return {};
  static const std::set<std::string> checked_updates{"pods", "persistentvolumeclaims", "services",
                                                     "priorityclasses.scheduling.k8s.io"};
  if (x.current && (x.op->what->subresource == "status" || !checked_updates.contains(x.op->type->storage.text())))
    return {};
  for (const auto& type : admission_view::types())
    if (budget.is_suspended(type.text())) return api::failure(cache_suspended(type.text()));
  return {};
}

std::vector<pipeline::newer_feature> features_to_check(const write& x) {
  if (x.op->type->custom) return {};
  auto features = pipeline::added_features(x.op->type->storage_kind.kind, *x.body, x.old_body());
  if (!x.op->advise) std::erase_if(features, [](const auto& each) { return !each.is_rejected; });
  return features;
}

} // namespace

// This is not a task, because a stage that does not wait must not pay for a coroutine frame.
void write_pipeline::run(const write_ptr& x, stage from) {
  using pipeline::update_outcome;
  auto& op = *x->op;
  auto& body = *x->body;
  const auto& type = op.type->storage;
  const auto resume_after = [&](task<> step, stage next) { run_task(x->op, run_after(x, std::move(step), next)); };
  switch (from) {
  case stage::begin:
    if (auto ok = require_current_view(*x, *env_.config().env->memory()); !ok) return op.fail(ok.error());
    if (!x->current && !op.dry_run) x->creatable = policies::strategy::check_creatable(body);
    if (auto ok = pipeline::begin(x->context, body, x->old()); !ok) return op.fail(ok.error());
    if (auto missing = missing_references(*x)) return resume_after(look_up(*x, std::move(*missing)), stage::mutate);
    [[fallthrough]];
  case stage::mutate:
    if (auto ok = pipeline::mutate(x->context, body, x->old()); !ok) return op.fail(ok.error());
    // A new object must not outlive its namespace, so the store compares the revision that admission saw.
    if (!x->current && op.type->namespaced)
      if (auto ns = x->found.find(namespaces_type, {"", op.what->ns})) op.namespace_revision = ns->revision();
    if (!admission_.admitters().mutating.empty()) return resume_after(admission_.mutate(*x), stage::prepare);
    [[fallthrough]];
  case stage::prepare:
    pipeline::prepare(x->context, body, x->old());
    if (!op.sub && access_view::takes(type) && !check_escalation(*x))
      return resume_after(recheck_escalation(*x), stage::validate);
    if (!op.sub && is_service(type) && !addresses_.try_allocate(*x))
      return resume_after(addresses_.allocate(*x), stage::validate);
    if (!op.sub && policies::admission_policy::is_own_type(type))
      if (auto ok = admission_.check_parameter_access(*x); !ok) return op.fail(ok.error());
    [[fallthrough]];
  case stage::validate: {
    if (!x->current) x->context.name = api::string_at(body, {"metadata", "name"});
    const auto outcome = pipeline::check(x->context, body, x->old());
    if (!outcome) return op.fail(outcome.error());
    x->outcome = *outcome;
    if (writes_settings(op, x->current ? x->current->name() : std::string_view(x->context.name)) && !is_rewrite(*x))
      if (auto ok = check_settings(*x, env_.config(), permissions_of(op)); !ok) return op.fail(ok.error());
    if (auto ok = policies::admission::check_optional(env_.config().admission_plugins, *x->context.asked); !ok)
      return op.fail(ok.error());
    if (!admission_.admitters().validating.empty()) return resume_after(admission_.validate(*x), stage::finish);
    [[fallthrough]];
  }
  case stage::finish:
    if (from == stage::finish) addresses_.confirm(*x); // The write has waited for validating webhooks.
    if (!x->creatable) return op.fail(x->creatable.error());
    // An unchanged object is still written if that migrates it to the current storage version.
    if (x->outcome == update_outcome::unchanged && !op.outdated && !is_rewrite(*x))
      return op.finish(succeeded(served(*op.type, x->current)));
    if (!op.sub && x->outcome != update_outcome::remove) {
      if (type == policies::strategy::addresses_type) return resume_after(addresses_.reserve(*x), stage::quota);
      if (type == namespaces_type && x->current) return resume_after(warn_of_existing_pods(*x), stage::quota);
      if (auto features = features_to_check(*x); !features.empty())
        return resume_after(skew_.admit(op, std::string(x->context.name), std::move(features)), stage::quota);
    }
    [[fallthrough]];
  case stage::quota:
    if (is_charged(*x)) {
      if (!op.holds_quota) return await_quota_turn(x);
      auto charges = pipeline::charge(x->context, body, x->old());
      if (!charges) return op.fail(charges.error());
      for (auto& charge : *charges)
        op.also.push_back({quota_type, charge.quota->key(), charge.quota->revision(), std::move(charge.charged)});
    }
    run_task(x->op, persist(x));
  }
}

task<> write_pipeline::run_after(write_ptr x, task<> step, stage next) {
  co_await step;
  run(x, next);
}

void write_pipeline::write_object(const operation_ptr& op, const object_handle& current, api::json::object body) {
  run(std::make_shared<write>(op, current, std::move(body), view_, env_, permissions_of(*op)), stage::begin);
}

task<api::json::object> write_pipeline::admit_posted(const operation_ptr& op, api::json::object body,
                                                     const object_handle& pod) {
  write x(op, object_handle(), std::move(body), view_, env_, permissions_of(*op));
  value_or_throw(require_current_view(x, *env_.config().env->memory()));
  // No informer delivers pods to admission.
  if (pod) x.found.add(policies::admission::types::pods, pod.pointer());
  auto missing = missing_references(x);
  if (missing) co_await look_up(x, std::move(*missing));
  value_or_throw(pipeline::admit(x.context, *x.body));
  if (admission_.admitters().empty()) co_return std::move(*x.body);
  admission_input input{policies::admission::operation::create, api::object::make(*x.body), {}};
  co_await admission_.admit(op, input);
  co_return input.object->body();
}

api::result<void> write_pipeline::check_delete(const operation_ptr& op, const object_handle& current) {
  if (writes_settings(*op, current->name()))
    if (auto ok = require_administrator(*op, current->name(), permissions_of(*op)); !ok) return ok;
  const write x(op, current, {}, view_, env_, permissions_of(*op));
  return pipeline::check_delete(x.context, *current);
}

policies::admission::permission write_pipeline::permissions_of(const operation& op) const {
  return [this, call = op.what.pointer().get()](auto verb, auto& type, auto ns, auto object) {
    policies::authorization::attributes wanted;
    wanted.who = {call->who.name, call->who.uid, call->who.groups};
    wanted.verb = verb;
    wanted.api_group = type.group;
    wanted.resource = type.resource;
    wanted.ns = ns;
    wanted.name = object;
    return authorizer_.allow(wanted).has_value();
  };
}

std::optional<write_pipeline::references> write_pipeline::missing_references(const write& x) {
  auto missing = pipeline::references_of(x.context, *x.body, x.old());
  std::erase_if(missing, [&](auto& one) { return x.found.find(one.type, one.key) != nullptr; });
  if (missing.empty() && pipeline::references_beyond(x.context, *x.body, x.old()).empty()) return {};
  return missing;
}

/// Informers can lag, so this reads from the watch caches, which include every acknowledged write.
task<> write_pipeline::look_up(write& x, references missing) {
  // The ServiceAccount of a new namespace is created a moment after it, so a missing reference is read again.
  constexpr caf::timespan retry_delay = std::chrono::milliseconds(50);
  std::set<std::pair<api::group_resource, api::object_key>> seen;
  bool retried = false;
  for (;;) {
    if (missing.empty()) {
      // The objects that were found may refer to further objects.
      missing = pipeline::references_beyond(x.context, *x.body, x.old());
      std::erase_if(missing, [&](auto& one) {
        return x.found.find(one.type, one.key) || !seen.emplace(one.type, one.key).second;
      });
      if (missing.empty()) co_return;
    }
    bool unanswered = false;
    std::vector<task<>> reads;
    reads.reserve(missing.size());
    for (const auto& one : missing)
      reads.push_back(read_reference(x, one, unanswered));
    co_await when_all(std::move(reads));
    // An optional reference counts as absent only if its cache has responded.
    std::erase_if(missing,
                  [&](auto& one) { return (!one.required && !unanswered) || x.found.find(one.type, one.key); });
    if (missing.empty()) continue;
    // A server that has just started must not say that something is missing only because it has not read it yet.
    if (retried && unanswered)
      throw status_error{
          api::service_unavailable("the objects that the request refers to are not loaded yet; retry in a moment")};
    if (std::exchange(retried, true)) co_return;
    co_await env_.sleep(retry_delay);
  }
}

/// Sets `unanswered` if the cache does not respond. Throws if the object is unreadable.
task<> write_pipeline::read_reference(write& x, const policies::admission::reference& wanted, bool& unanswered) {
  co_await caches_.start(wanted.type);
  const auto& cache = caches_[wanted.type.text()];
  if (!cache) {
    unanswered = true;
    co_return;
  }
  const auto found = co_await caches_.get(cache, wanted.key.ns, wanted.key.name).or_error();
  if (!found) {
    if (code_of(found.error()) == errc::storage_failed) throw request_error(found.error());
    unanswered = true;
  } else if (*found) {
    x.found.add(wanted.type, found->pointer());
    if (admission_view::follows(wanted.type)) view_.put(wanted.type, found->pointer());
  }
}

/// Users may grant only permissions that they have.
api::result<void> write_pipeline::check_escalation(const write& x) const {
  const auto& c = *x.op->what;
  const authorization::user who{c.who.name, c.who.uid, c.who.groups};
  const auto ns = x.op->type->namespaced ? c.ns : std::string_view();
  return authorization::check_escalation({who, x.op->type->storage.resource, ns, c.name, *x.body, x.old_body()},
                                         authorizer_.rules());
}

/// A denial is checked again with the latest RBAC rules.
task<> write_pipeline::recheck_escalation(const write& x) {
  co_await authorizer_.await_current_rules();
  value_or_throw(check_escalation(x));
}

/// Warns about the pods of a namespace that violate its new Pod Security level.
task<> write_pipeline::warn_of_existing_pods(const write& x) {
  const auto enforced =
      policies::pod_security::newly_enforced(x.current->labels(), api::object_view(*x.body).labels().document());
  if (!enforced) co_return;
  const watch_cache::list_query in_namespace{{std::string(x.current->name()), ""}};
  const auto found = co_await caches_.try_list(policies::admission::types::pods, in_namespace);
  auto& warnings = x.op->notes.warnings;
  if (!found) co_return warnings.push_back("failed to list pods while checking new PodSecurity enforce level");
  const std::vector<api::object_ptr> pods(found->items.begin(), found->items.end());
  for (auto& text : policies::pod_security::warn_of_existing(x.current->name(), *enforced, pods))
    warnings.push_back(std::move(text));
}

bool write_pipeline::is_charged(const write& x) const {
  const auto& op = *x.op;
  if (x.outcome == pipeline::update_outcome::remove || !op.type->namespaced) return false;
  return (!op.sub || op.sub->name == "resize") && !view_.list(quota_type, op.what->ns).empty();
}

/// A worker charges the writes of a namespace one at a time, so that they conflict only with other workers.
void write_pipeline::await_quota_turn(const write_ptr& x) {
  const auto start = [](auto& next) { next(); };
  x->op->done = [this, start, ns = x->op->what->ns, done = std::move(x->op->done)](reply result) {
    done(std::move(result));
    quota_queues_.end(ns, start);
  };
  x->op->enter(request_phase::queue);
  auto charge = [this, x, cause = tracing::current()] {
    const tracing::scope traced(tracing::latest(cause), "quota");
    x->op->enter(request_phase::processing);
    x->op->holds_quota = true;
    run(x, stage::quota);
  };
  quota_queues_.add(x->op->what->ns, std::move(charge), start);
}

api::json::object write_pipeline::describe_quota_queues() const {
  return listed(quota_queues_.all(), [](auto& each) {
    return api::json::object{{"namespace", each.first}, {"operations", each.second.size()}};
  });
}

task<> write_pipeline::persist(write_ptr x) {
  const auto& op = x->op;
  write_intent intent;
  intent.key = x->current ? x->current->key() : api::object_key{op->ns(), x->context.name};
  intent.expected_revision = x->current ? x->current->revision() : 0;
  if (x->outcome != pipeline::update_outcome::remove) intent.body = x->body;
  intent.before = x->current;
  intent.namespace_revision = x->current ? 0 : op->namespace_revision;
  const auto revision = co_await commits_.commit(op, intent);
  if (!revision) co_return;
  const int code = x->current ? 200 : 201;
  if (intent.body && op->type->custom && !op->type->storage_version) {
    auto converted = co_await commits_.convert_to_request_version(*op, intent, *revision);
    co_return op->finish(succeeded(std::move(converted), code));
  }
  // The reply must be the only owner of the object, so that its encoding is not cached.
  auto written = served(*op->type, api::object::make(std::move(*x->body), *revision));
  op->finish(succeeded(std::move(written), code));
}

} // namespace troupe::actors::apiserver
