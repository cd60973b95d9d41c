#include "actors/apiserver/admission/webhook_calls.hpp"
#include "actors/apiserver/interface/injected_faults.hpp"
#include "actors/apiserver/watch_cache/complete_sender.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/apiserver/admission_policy/evaluation.hpp"
#include "policies/apiserver/authorization/access_review.hpp"
#include "policies/apiserver/pipeline/write.hpp"
#include "policies/apiserver/strategy/scale.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"
#include "policies/framework/health/problems/webhook_skipped.hpp"
#include "policies/framework/settings_objects.hpp"
#include "policies/text/digest.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::apiserver {

const policies::schema::descriptor* admitter::wanted_version(const policies::webhooks::subject& of,
                                                             const policies::schema::registry& types) const {
  if (!is_static) return hook ? hook->wanted_version(of, types) : policy->wanted_version(of, types);
  if (hook) return hook->match().wanted_version(of, types);
  return policy->match.wanted_version(of, types) ? policy->rules->match.wanted_version(of, types) : nullptr;
}

bool admitter::selects(const policies::webhooks::subject& of, const api::object* object, const api::object* old,
                       const api::object* home) const {
  return hook ? hook->selects(of, object, old, home) : policy->selects(of, object, old, home);
}

bool admitter::reinvoked() const {
  return api::string_at(hook ? hook->declared() : policy->rules->spec, {"reinvocationPolicy"}) == "IfNeeded";
}

/// Policies, their bindings and webhooks: first the mutating ones.
const std::vector<api::group_resource>& admitter_view::types() {
  namespace policy = policies::admission_policy;
  static const std::vector<api::group_resource> all{
      policy::mutating_type,   policy::mutating_bindings_type,   policies::webhooks::mutating_type,
      policy::validating_type, policy::validating_bindings_type, policies::webhooks::validating_type};
  return all;
}

void admitter_view::add_static(const std::vector<api::object_ptr>& manifests) {
  std::map<std::string, api::object_table> by_kind;
  for (const auto& object : manifests)
    by_kind[std::string(object->kind())].put(object);
  const auto add = [&](std::vector<admitter>& all, const std::string& phase) {
    for (auto& each : policies::admission_policy::bind_policies(by_kind[phase + "AdmissionPolicy"],
                                                                by_kind[phase + "AdmissionPolicyBinding"]))
      all.push_back({nullptr, each, true});
    for (auto& each : policies::webhooks::webhooks_of(by_kind[phase + "WebhookConfiguration"]))
      all.push_back({each, nullptr, true});
  };
  add(mutating, "Mutating");
  add(validating, "Validating");
}

void admitter_view::apply(const informer::update& update) {
  informer::apply(brought[update.type], update);
  const bool mutates = update.type.resource.starts_with("mutating");
  auto table = [&](std::size_t place) {
    const auto found = brought.find(types()[place + (mutates ? 0 : types().size() / 2)]);
    return found == brought.end() ? api::object_table() : found->second;
  };
  auto& all = mutates ? mutating : validating;
  std::vector<policies::admission_policy::bound_policy_ptr> before;
  for (auto& each : all)
    if (each.policy) before.push_back(each.policy);
  std::erase_if(all, [](const admitter& each) { return !each.is_static; });
  for (auto& each : policies::admission_policy::bind_policies(table(0), table(1), before))
    all.push_back({nullptr, each});
  for (auto& each : policies::webhooks::webhooks_of(table(2)))
    all.push_back({each, nullptr});
  std::stable_partition(all.begin(), all.end(), [](const admitter& each) { return !each.hook; });
}

namespace {

namespace admission_policy = policies::admission_policy;
namespace webhooks = policies::webhooks;
using action = policies::admission::operation;
using policies::schema::descriptor_ptr;

/// After a start, writes poll until the webhook configurations are loaded.
constexpr caf::timespan startup_poll_interval{std::chrono::milliseconds(20)};
constexpr int startup_polls_max = 50;

api::json::object options_of(const operation& op, const admission_input& input) {
  if (input.what == action::connect) return {};
  auto out = input.options;
  out["kind"] = input.what == action::remove   ? "DeleteOptions"
                : input.what == action::create ? "CreateOptions"
                                               : "UpdateOptions";
  out["apiVersion"] = "meta.k8s.io/v1";
  if (op.dry_run) out["dryRun"] = api::json::array{"All"};
  for (auto name : {"fieldManager", "fieldValidation"})
    if (auto value = query(*op.what, name); !value.empty() && input.what != action::remove) out[name] = value;
  return out;
}

webhooks::subject subject_of(const operation& op, const admission_input& input) {
  auto& c = *op.what;
  return {input.what, op.type, c.subresource, op.type->namespaced ? c.ns : "",
          c.name.empty() && input.object ? std::string(input.object->name()) : c.name};
}

bool failed_open(const webhooks::verdict& verdict) {
  return std::ranges::any_of(verdict.notes.annotations,
                             [](auto& each) { return each.first.starts_with("failed-open."); });
}

/// Whether an administrator deletes an object of a type that does not fit into memory.
bool frees_suspended_type(const operation& op, const authorizer& access, const memory_budget& budget) {
  if (op.what->what != verb::remove || !budget.is_suspended(op.type->storage.text())) return false;
  policies::authorization::attributes everything;
  everything.who = {op.what->who.name, op.what->who.uid, op.what->who.groups};
  everything.verb = "*";
  everything.api_group = "*";
  everything.resource = "*";
  return access.allow(everything).has_value();
}

bool writes_scale(const operation& op) { return op.sub && op.sub->name == "scale"; }

object_handle as_requested(const operation& op, const object_handle& stored) {
  if (stored && writes_scale(op)) return api::object::make(policies::strategy::scale_of(*stored, op.type->scale()));
  return op.type->convert ? served(*op.type, stored) : stored;
}

admission_input input_of(const write& x) {
  return {x.current ? action::update : action::create, as_requested(*x.op, api::object::make(*x.body)),
          as_requested(*x.op, x.current)};
}

/// A webhook cannot change managedFields.
void take_changes(write& x, const api::object& changed) {
  if (writes_scale(*x.op))
    return policies::schema::put_at(*x.body, x.op->type->scale().wanted, api::int_at(changed.spec(), {"replicas"}));
  auto next = policies::pipeline::to_stored(*x.op->type, changed.body());
  api::erase_at(next, {"metadata", "managedFields"});
  if (auto* owners = api::find(*x.body, {"metadata", "managedFields"}))
    api::set_at(next, {"metadata", "managedFields"}, *owners);
  *x.body = std::move(next);
}

/// Runs the built-in plugins again on an object that a webhook has changed.
object_handle readmit(write& x, const api::object& changed) {
  take_changes(x, changed);
  value_or_throw(policies::pipeline::mutate_again(x.context, *x.body, x.old()));
  auto seen = as_requested(*x.op, api::object::make(*x.body))->body();
  // A different encoding of managedFields must not cause a reinvocation.
  if (auto* owners = changed.metadata().if_contains("managedFields"))
    api::set_at(seen, {"metadata", "managedFields"}, *owners);
  return api::object::make(std::move(seen));
}

} // namespace

/// Converts between served versions. A subresource with its own kind is the same in all of them.
task<> dynamic_admission::change_version(const operation& op, const descriptor_ptr& from, const descriptor_ptr& to,
                                         std::vector<object_handle>& objects) {
  if (from->gvk == to->gvk || (op.sub && op.sub->kind != op.type->gvk)) co_return;
  for (auto& one : objects)
    if (one && from->convert) one = api::object::make(policies::pipeline::to_stored(*from, one->body()));
  auto converted = co_await reader_.convert(to, objects);
  objects = value_or_throw(std::move(converted));
}

task<webhooks::verdict> dynamic_admission::call_webhook(const operation_ptr& op, std::string_view name,
                                                        const webhooks::admission_review& review) {
  access_checks checks(authorizer_, op);
  auto without = review.without_call(checks.reviewer());
  while (checks.pending()) {
    co_await checks.resolve();
    without = review.without_call(checks.reviewer());
  }
  if (without) co_return std::move(*without);
  op->queue->yield_turn(op);
  const auto& faults = env_.config().faults;
  const auto delay =
      std::min<caf::timespan>(faults ? faults->delay_of(name) : std::chrono::milliseconds(), review.timeout());
  if (op->record) op->record->set_webhook(name, true);
  if (delay.count() != 0) {
    co_await env_.sleep(delay);
    // An injected delay stands for a slow webhook.
    tracing::set_wait(tracing::category::outside);
    tracing::set_detail(fmt::format("webhook {}", name));
  }
  if (delay == review.timeout()) {
    if (op->record) op->record->set_webhook(name, false);
    co_return review.judge(failure("context deadline exceeded"));
  }
  auto request = outbound::review(review.destination(), review.request(), review.timeout());
  if (tracing::is_active()) request.label = fmt::format("webhook {}", name);
  const auto response = co_await remote_.send(std::move(request));
  if (op->record) op->record->set_webhook(name, false);
  const auto body = response.success();
  auto verdict = review.judge(body);
  if (failed_open(verdict))
    health::reporter(*env_.self())
        .record(health::webhook_skipped, name,
                "a request was admitted without this webhook: " +
                    (body ? "its response is invalid" : body.error().message()));
  co_return verdict;
}

task<error_or<std::vector<api::object_ptr>>>
dynamic_admission::read_parameters(const operation& op, const admission_policy::bound_policy& bound) {
  const auto types = env_.types();
  const auto source = admission_policy::parameter_query_of(bound, *types, op.ns());
  if (!source) co_return tl::unexpected(source.error());
  if (!source->type) co_return std::vector<api::object_ptr>(1);
  const descriptor_ptr type(types, source->type);
  const watch_cache::list_query wanted{.where = {source->ns, source->name}, .at_least = 0, .accepts_partial = true};
  auto all = co_await caches_.try_list(type->storage, wanted);
  if (!all && env_.config().env->memory()->is_suspended(type->storage.text()))
    throw status_error{cache_suspended(type->storage.text())};
  if (!all) co_return failure(fmt::format("paramKind kind `{}` not yet synced to use for admission", type->gvk.kind));
  if (!type->custom) { // Only selected objects are loaded, unless a conversion could change their labels.
    const auto chosen = admission_policy::choose_parameters(bound, {all->items.begin(), all->items.end()});
    if (!chosen) co_return tl::unexpected(chosen.error());
    all = share(watch_cache::list_result{all->revision, {chosen->begin(), chosen->end()}});
  }
  const watch_cache::body_client bodies(env_.core(), caches_[type->storage.text()], env_.config().read_timeout);
  try {
    all = co_await watch_cache::complete_list(bodies, all, all->revision);
  } catch (const request_error& error) {
    co_return failure(fmt::format("cannot read the parameters of kind `{}`: {}", type->gvk.kind, error.what()));
  }
  const auto items = co_await reader_.convert(type, all->items);
  if (!items) throw status_error{items.error()};
  co_return admission_policy::choose_parameters(bound, std::vector<api::object_ptr>(items->begin(), items->end()));
}

/// Runs one policy or webhook if it selects the request, and adds its warnings and annotations to the operation.
task<> dynamic_admission::consult(const operation_ptr& op, const admitter& target, const admission_input& input,
                                  webhooks::verdict& result) {
  auto& c = *op->what;
  const auto types = env_.types();
  auto of = subject_of(*op, input);
  auto* wanted = target.wanted_version(of, *types);
  const auto home = of.ns.empty() ? nullptr : view_.find(namespaces_type, {"", of.ns});
  if (!wanted || !target.selects(of, input.object.pointer().get(), input.old.pointer().get(), home.get())) co_return;
  of.by = {c.who.name, c.who.groups, c.who.uid, c.who.extra};
  of.dry_run = op->dry_run;
  of.options = options_of(*op, input);
  const auto version = wanted == op->type.get() ? op->type : descriptor_ptr(types, wanted);
  try {
    std::vector<object_handle> sent{input.object, input.old};
    co_await change_version(*op, op->type, version, sent);
    const auto *object = sent[0].pointer().get(), *old = sent[1].pointer().get();
    if (target.hook) {
      const webhooks::admission_review review(target.hook, of, *version, object, old,
                                              policies::strategy::random_uuid(env_.random()));
      result = co_await call_webhook(op, target.hook->name(), review);
    } else {
      auto parameters = co_await read_parameters(*op, *target.policy);
      access_checks checks(authorizer_, op);
      const admission_policy::evaluation evaluation{
          *target.policy, of, *version, object, old, home.get(), std::move(parameters), checks.reviewer()};
      result = admission_policy::evaluate(evaluation);
      while (checks.pending()) {
        co_await checks.resolve();
        result = admission_policy::evaluate(evaluation);
      }
    }
    std::vector<object_handle> changed(1, result.changed);
    co_await change_version(*op, version, op->type, changed);
    result.changed = changed[0].pointer();
  } catch (const status_error& error) {
    // A failed conversion or suspended parameters deny the request, whatever the failurePolicy is.
    result = webhooks::verdict();
    if (target.hook || error.status.code != 503)
      result.refusal.emplace().message = error.status.message;
    else if (frees_suspended_type(*op, authorizer_, *env_.config().env->memory()))
      result.notes.warnings.push_back("an admission policy was skipped: " + error.status.message);
    else
      result.refusal = error.status;
  }
  op->notes.warnings.insert(op->notes.warnings.end(), result.notes.warnings.begin(), result.notes.warnings.end());
  op->notes.annotations.merge(result.notes.annotations);
}

/// Returns the admitters whose rules match. A cluster may have many for other types.
std::vector<admitter> dynamic_admission::matching(const operation& op, const admission_input& input,
                                                  const std::vector<admitter>& all) {
  const auto types = env_.types();
  const auto of = subject_of(op, input);
  std::vector<admitter> out;
  // A webhook must not lock or change the cluster's settings, or receive their credentials.
  const auto& type = op.type->storage;
  if (policies::stored_settings::is_settings_object(type.group, type.resource, of.ns, of.name)) return out;
  std::ranges::copy_if(all, std::back_inserter(out), [&](auto& one) { return one.wanted_version(of, *types); });
  return out;
}

task<> dynamic_admission::call_mutating(const operation_ptr& op, admission_input& input, write* target) {
  const auto all = matching(*op, input, admitters_.mutating);
  if (all.empty()) co_return;
  std::vector<object_handle> outputs(all.size()); // The object as each admitter left it.
  for (int round = 0; round < 2; ++round) {
    bool changed = false;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (round > 0 && (!all[i].reinvoked() || outputs[i].pointer() == input.object.pointer())) continue;
      webhooks::verdict verdict;
      co_await consult(op, all[i], input, verdict);
      if (verdict.refusal) throw status_error{*verdict.refusal};
      if (verdict.changed) input.object = verdict.changed;
      changed = changed || verdict.changed;
      outputs[i] = input.object;
    }
    if (!changed || !target) continue;
    const auto readmitted = readmit(*target, *input.object);
    if (!text::equal_json(readmitted->body(), input.object->body())) input.object = readmitted;
  }
  co_await op->queue->regain_turn(op);
}

/// If several deny the request, the first in the list determines the error.
task<> dynamic_admission::consult_all(const operation_ptr& op, std::span<const admitter> all,
                                      const admission_input& input) {
  std::vector<webhooks::verdict> verdicts(all.size());
  std::vector<task<>> calls;
  calls.reserve(all.size());
  for (std::size_t i = 0; i < all.size(); ++i)
    calls.push_back(consult(op, all[i], input, verdicts[i]));
  co_await when_all(std::move(calls));
  for (const auto& verdict : verdicts)
    if (verdict.refusal) throw status_error{*verdict.refusal};
  co_await op->queue->regain_turn(op);
}

task<> dynamic_admission::call_validating(operation_ptr op, admission_input input) {
  const auto all = matching(*op, input, admitters_.validating);
  const auto count = static_cast<std::size_t>(std::ranges::count(all, nullptr, &admitter::hook));
  const auto bound_policies = std::span(all).first(count), hooks = std::span(all).subspan(count);
  if (!bound_policies.empty()) co_await consult_all(op, bound_policies, input);
  if (!hooks.empty()) co_await consult_all(op, hooks, input);
}

task<> dynamic_admission::mutate(write& x) {
  auto input = input_of(x);
  co_await call_mutating(x.op, input, &x);
}

task<> dynamic_admission::validate(const write& x) { return call_validating(x.op, input_of(x)); }

task<> dynamic_admission::admit(const operation_ptr& op, admission_input& input) {
  const api::object_key ns{"", op->ns()};
  // The informer lags, and a namespaceSelector needs the labels.
  if (!ns.name.empty() && !view_.find(namespaces_type, ns)) {
    const auto found = co_await caches_.latest(namespaces_type, ns);
    if (found) view_.put(namespaces_type, found);
  }
  co_await call_mutating(op, input, nullptr);
  co_await call_validating(op, input);
}

bool dynamic_admission::defers(const operation_ptr& op) {
  const bool lacks_limits = op->type->namespaced && op->what->what == verb::create && !op->sub && !view_.has_limits();
  if (admitters().complete() && !lacks_limits) return false;
  if (++op->collisions <= startup_polls_max)
    env_.after(startup_poll_interval, [op] { op->queue->start(op); });
  else if (!admitters().complete())
    op->fail(webhooks_unread());
  else
    op->fail(api::service_unavailable("ResourceQuotas and LimitRanges are not loaded yet; retry in a moment"));
  return true;
}

api::result<void> dynamic_admission::check_parameter_access(const write& x) const {
  auto same = [&](std::string_view member) {
    auto *now = api::find(*x.body, {"spec", member}), *before = x.current->spec().if_contains(member);
    return now && before ? text::equal_json(*now, *before) : now == before;
  };
  if (x.current && same("paramKind") && same("paramRef") && same("policyName")) return {};
  auto& of_kind = x.op->type->storage.resource.starts_with("mutating") ? admission_policy::mutating_type
                                                                       : admission_policy::validating_type;
  const auto named =
      admitters_.brought.at(of_kind).find({"", std::string(api::string_at(*x.body, {"spec", "policyName"}))});
  auto wanted = admission_policy::right_to_refer(*x.body, named.get(), *env_.types());
  if (!wanted) return {};
  auto& who = x.op->what->who;
  wanted->who = {who.name, who.uid, who.groups};
  if (authorizer_.allow(*wanted)) return {};
  const api::field_error error{api::field_error_type::forbidden,
                               api::find(*x.body, {"spec", "paramRef"}) ? "spec.paramRef" : "spec.paramKind", "",
                               policies::authorization::forbidden_text(*wanted)};
  return api::failure(api::invalid(admission_policy::group, x.op->type->gvk.kind,
                                   api::string_at(*x.body, {"metadata", "name"}), {error}));
}

api::json::object access_checks::review(const api::json::object& spec) {
  // The cost budget of a policy allows 28 checks for each parameter object.
  constexpr std::size_t webhook_checks_max = 32;
  const auto verdict =
      authorization::authorize(authorization::asked_by(spec, authorization::subject_of(spec)), authorizer_.rules());
  auto status = authorization::review_status(verdict);
  if (verdict.outcome == authorization::decision::allow || !authorizer_.has_webhook() || pending()) return status;
  const auto known = statuses_.find(text::sha256_hex(api::json::serialize(spec)));
  if (known != statuses_.end()) return known->second;
  if (statuses_.size() < webhook_checks_max)
    pending_ = spec;
  else
    status["evaluationError"] = "too many checks need the authorization webhook";
  return status;
}

task<> access_checks::resolve() {
  const auto wanted = authorization::asked_by(pending_, authorization::subject_of(pending_));
  user subject;
  // A check for a ServiceAccount must not carry the extras of the request's user.
  const auto& sender = op_->what->who;
  if (wanted.who.name == sender.name && wanted.who.groups == sender.groups) subject = sender;
  op_->queue->yield_turn(op_);
  const auto verdict = co_await authorizer_.ask_webhook(wanted, subject);
  auto status = authorization::review_status(verdict);
  if (verdict.outcome == authorization::decision::no_opinion) status["evaluationError"] = verdict.reason;
  statuses_[text::sha256_hex(api::json::serialize(pending_))] = std::move(status);
  pending_.clear();
}

} // namespace troupe::actors::apiserver
