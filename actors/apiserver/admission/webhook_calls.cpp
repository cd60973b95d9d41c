#include "actors/apiserver/admission/webhook_calls.hpp"
#include "actors/apiserver/interface/injected_faults.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/apiserver/admission_policy/evaluation.hpp"
#include "policies/apiserver/authorization/access_review.hpp"
#include "policies/apiserver/pipeline/write.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

namespace {

namespace webhooks = policies::webhooks;
using action = policies::admission::operation;
using policies::schema::descriptor_ptr;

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

/// Returns an operation whose failure becomes a verdict instead of ending `op`.
operation_ptr sub_operation_of(const operation_ptr& op, const std::function<void(webhooks::verdict)>& then) {
  auto out = std::make_shared<operation>();
  out->what = op->what;
  out->type = op->type;
  out->sub = op->sub;
  out->done = [then](const reply& r) {
    if (r.ok()) return;
    api::status failure;
    failure.message = r.message();
    then({std::move(failure)});
  };
  op->queue->track(*out);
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

void take_notes(operation& op, api::notes& notes) {
  op.notes.warnings.insert(op.notes.warnings.end(), notes.warnings.begin(), notes.warnings.end());
  op.notes.annotations.merge(notes.annotations);
}

} // namespace

/// Converts between served versions. A subresource with its own kind is the same in all of them.
void dynamic_admission::change_version(const operation_ptr& op, const descriptor_ptr& from, const descriptor_ptr& to,
                                       std::vector<object_handle> objects, const object_reader::on_objects& then) {
  if (from->gvk == to->gvk || (op->sub && op->sub->kind != op->type->gvk)) return then(std::move(objects));
  for (auto& one : objects)
    if (one && from->convert) one = api::object::make(policies::pipeline::to_stored(*from, one->body()));
  reader_.convert(op, to, std::move(objects), then);
}

/// For expressions that ask the `authorizer`.
policies::cel::access_review dynamic_admission::access_reviewer() {
  return [this](const api::json::object& spec) {
    return authorization::review_status(
        authorization::authorize(authorization::asked_by(spec, authorization::subject_of(spec)), authorizer_.rules()));
  };
}

/// A request in the version that an admitter wants.
struct dynamic_admission::admission_case {
  webhooks::subject of;
  descriptor_ptr version;
  api::object_ptr object, old, home;
};

void dynamic_admission::call_webhook(const operation_ptr& op, const webhooks::webhook_ptr& hook,
                                     const admission_case& c, const on_verdict& then) {
  auto review = std::make_shared<const webhooks::admission_review>(hook, c.of, *c.version, c.object.get(), c.old.get(),
                                                                   policies::strategy::random_uuid(env_.random()));
  if (auto without = review->without_call(access_reviewer())) return then(std::move(*without));
  op->queue->yield_turn(op);
  const auto& faults = env_.config().faults;
  const auto delay = std::min<std::chrono::milliseconds>(
      faults ? faults->delay_of(hook->name()) : std::chrono::milliseconds(), review->timeout());
  const auto send = [=, this] {
    if (delay == review->timeout())
      return then(review->judge(tl::unexpected<std::string>("context deadline exceeded")));
    remote_.send(outbound::review(review->destination(), review->request(), review->timeout()),
                 [=, this](const outbound::answer& got) {
                   const auto response = got.success();
                   auto verdict = review->judge(response);
                   if (failed_open(verdict))
                     health::reporter(*env_.self())
                         .record({"WebhookSkipped", std::string(hook->name()),
                                  "a request was admitted without this webhook: " +
                                      (response ? "its response is invalid" : response.error()),
                                  "Repair the webhook, or set its failurePolicy to Fail."});
                   then(std::move(verdict));
                 });
  };
  delay.count() == 0 ? send() : env_.after(caf::timespan{delay}, send);
}

/// Runs one policy or webhook if it selects the request.
void dynamic_admission::consult(const operation_ptr& op, const admitter& target, const admission_input& input,
                                const on_verdict& then) {
  auto& c = *op->what;
  const auto types = env_.types();
  auto of = subject_of(*op, input);
  auto* wanted = target.wanted_version(of, *types);
  const auto home = of.ns.empty() ? nullptr : view_.find(namespaces_type, {"", of.ns});
  if (!wanted || !target.selects(of, input.object.pointer().get(), input.old.pointer().get(), home.get()))
    return then({});
  of.by = {c.who.name, c.who.groups, c.who.uid, c.who.extra};
  of.dry_run = op->dry_run;
  of.options = options_of(*op, input);
  const auto version = wanted == op->type.get() ? op->type : descriptor_ptr(types, wanted);
  const auto inner = sub_operation_of(op, then);
  const on_verdict end = [=, this](webhooks::verdict verdict) {
    change_version(inner, version, op->type, {verdict.changed}, [=](const std::vector<object_handle>& back) mutable {
      verdict.changed = back[0];
      inner->finish({});
      then(std::move(verdict));
    });
  };
  change_version(
      inner, op->type, version, {input.object, input.old}, [=, this](const std::vector<object_handle>& sent) {
        const admission_case one{of, version, sent[0].pointer(), sent[1].pointer(), home};
        if (target.hook) return call_webhook(op, target.hook, one, end);
        read_parameters(inner, target.policy, [=, this](policies::admission_policy::parameter_list parameters) {
          end(policies::admission_policy::evaluate({*target.policy, one.of, *one.version, one.object.get(),
                                                    one.old.get(), one.home.get(), std::move(parameters),
                                                    access_reviewer()}));
        });
      });
}

struct dynamic_admission::mutation {
  operation_ptr op;
  admission_input input;
  readmission readmit;
  on_object then;
  std::vector<admitter> hooks;
  std::vector<object_handle> left_by{}; ///< the object as each of them left it in the first round
  std::size_t next = 0;                 ///< counts through both rounds
  bool unseen = false;                  ///< the built-in steps have not seen the last change
};

void dynamic_admission::call_next_mutating(const std::shared_ptr<mutation>& m) {
  const auto count = m->hooks.size();
  auto& object = m->input.object;
  if (m->next % count == 0 && m->readmit && std::exchange(m->unseen, false)) {
    auto again = m->readmit(object);
    if (!again) return m->op->fail(again.error());
    if ((*again)->body() != object->body()) object = *again;
  }
  auto is_due = [&](std::size_t i) { return m->hooks[i].reinvoked() && m->left_by[i].pointer() != object.pointer(); };
  if (m->next == 2 * count) return m->op->queue->regain_turn(m->op, [m] { m->then(m->input.object); });
  const auto place = m->next++;
  if (place >= count && !is_due(place - count)) return call_next_mutating(m);
  consult(m->op, m->hooks[place % count], m->input, [=, this](webhooks::verdict verdict) {
    take_notes(*m->op, verdict.notes);
    if (verdict.refusal) return m->op->fail(*verdict.refusal);
    if (verdict.changed) m->input.object = verdict.changed;
    m->unseen = m->unseen || verdict.changed;
    m->left_by.push_back(m->input.object);
    call_next_mutating(m);
  });
}

/// Returns the admitters whose rules match. A cluster may have many for other types.
std::vector<admitter> dynamic_admission::matching(const operation& op, const admission_input& input,
                                                  const std::vector<admitter>& all) {
  const auto types = env_.types();
  const auto of = subject_of(op, input);
  std::vector<admitter> out;
  std::ranges::copy_if(all, std::back_inserter(out), [&](auto& one) { return one.wanted_version(of, *types); });
  return out;
}

/// If several deny the request, the first in the list determines the error.
void dynamic_admission::consult_all(const operation_ptr& op, std::span<const admitter> all,
                                    const admission_input& input, const callback& then) {
  if (all.empty()) return then();
  auto open = std::make_shared<std::size_t>(all.size());
  auto denials = std::make_shared<std::map<std::size_t, api::status>>();
  for (std::size_t i = 0; i < all.size(); ++i)
    consult(op, all[i], input, [=](webhooks::verdict verdict) {
      take_notes(*op, verdict.notes);
      if (verdict.refusal) denials->emplace(i, std::move(*verdict.refusal));
      if (--*open == 0) denials->empty() ? op->queue->regain_turn(op, then) : op->fail(denials->begin()->second);
    });
}

void dynamic_admission::call_mutating(const operation_ptr& op, admission_input input, readmission readmit,
                                      on_object then) {
  auto hooks = matching(*op, input, admitters_.mutating);
  if (hooks.empty()) return then(input.object);
  call_next_mutating(std::make_shared<mutation>(
      mutation{op, std::move(input), std::move(readmit), std::move(then), std::move(hooks)}));
}

void dynamic_admission::call_validating(const operation_ptr& op, const admission_input& input, const callback& then) {
  const auto all = matching(*op, input, admitters_.validating);
  const auto bound = static_cast<std::size_t>(std::ranges::count(all, nullptr, &admitter::hook));
  consult_all(op, std::span(all).first(bound), input,
              [=, this] { consult_all(op, std::span(all).subspan(bound), input, then); });
}

void dynamic_admission::admit(const operation_ptr& op, const admission_input& input, const on_object& then) {
  const auto call_all = [=, this] {
    call_mutating(op, input, {}, [=, this](const object_handle& object) {
      auto now = input;
      now.object = object;
      call_validating(op, now, [=] { then(object); });
    });
  };
  const api::object_key ns{"", op->ns()};
  if (ns.name.empty() || view_.find(namespaces_type, ns)) return call_all();
  // The informer lags, and a namespaceSelector needs the labels.
  reader_.fetch(op, namespaces_type, ns, -1, [call_all, this](const object_handle& found) {
    if (found) view_.put(namespaces_type, found);
    call_all();
  });
}

} // namespace troupe::actors::apiserver
