#include "actors/apiserver/admission/webhook_calls.hpp"
#include "actors/apiserver/versions.hpp"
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
using on_verdict = std::function<void(webhooks::verdict)>;

api::json::object options_of(const operation& op, const webhook_question& asked) {
  if (asked.what == action::connect) return {};
  auto out = asked.options;
  out["kind"] = asked.what == action::remove   ? "DeleteOptions"
                : asked.what == action::create ? "CreateOptions"
                                               : "UpdateOptions";
  out["apiVersion"] = "meta.k8s.io/v1";
  if (op.dry_run) out["dryRun"] = api::json::array{"All"};
  for (auto name : {"fieldManager", "fieldValidation"})
    if (auto value = query(*op.what, name); !value.empty() && asked.what != action::remove) out[name] = value;
  return out;
}

/// From one served version to another; what has a kind of its own is the same in all.
void change_version(worker_state& w, const operation_ptr& op, const descriptor_ptr& from, const descriptor_ptr& to,
                    std::vector<object_handle> objects, const on_objects& then) {
  if (from->gvk == to->gvk || (op->sub && op->sub->kind != op->type->gvk)) return then(std::move(objects));
  for (auto& one : objects)
    if (one && from->convert) one = api::object::make(policies::pipeline::to_stored(*from, one->body()));
  convert(w, op, to, std::move(objects), then);
}

/// A stand-in for the operation whose failure is one verdict among others.
operation_ptr errand_of(worker_state& w, const operation_ptr& op, const on_verdict& then) {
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
  ++w.in_progress;
  return out;
}

webhooks::subject subject_of(const operation& op, const webhook_question& asked) {
  auto& c = *op.what;
  return {asked.what, op.type, c.subresource, op.type->namespaced ? c.ns : "",
          c.name.empty() && asked.object ? std::string(asked.object->name()) : c.name};
}

/// For expressions that ask the `authorizer`.
policies::cel::access_review reviewer_of(const worker_state& w) {
  return [&w](const api::json::object& spec) {
    return authorization::review_status(
        authorization::authorize(authorization::asked_by(spec, authorization::subject_of(spec)), w.rights()));
  };
}

/// A request in the version that an admitter wants.
struct admission_case {
  webhooks::subject of;
  descriptor_ptr version;
  api::object_ptr object, old, home;
};

void ask_webhook(worker_state& w, const operation_ptr& op, const webhooks::webhook_ptr& hook, const admission_case& c,
                 const on_verdict& then) {
  auto review = std::make_shared<const webhooks::admission_review>(hook, c.of, *c.version, c.object.get(), c.old.get(),
                                                                   policies::strategy::random_uuid(w.draw));
  if (auto without = review->without_call(reviewer_of(w))) return then(std::move(*without));
  w.step_aside(op);
  w.call_out(outbound::review(review->destination(), review->request(), review->timeout()),
             [=](const outbound::answer& got) { then(review->judge(got.success())); });
}

/// Asks one admitter if it wants the request.
void consult(worker_state& w, const operation_ptr& op, const admitter& whom, const webhook_question& asked,
             const on_verdict& then) {
  auto& c = *op->what;
  const auto types = w.context->env->types();
  auto of = subject_of(*op, asked);
  auto* wanted = whom.wanted_version(of, *types);
  const auto home = of.ns.empty() ? nullptr : w.view.find(namespaces_type, {"", of.ns});
  if (!wanted || !whom.selects(of, asked.object.pointer().get(), asked.old.pointer().get(), home.get()))
    return then({});
  of.by = {c.who.name, c.who.groups, c.who.uid, c.who.extra};
  of.dry_run = op->dry_run;
  of.options = options_of(*op, asked);
  const auto version = wanted == op->type.get() ? op->type : descriptor_ptr(types, wanted);
  const auto errand = errand_of(w, op, then);
  const on_verdict end = [=, &w](webhooks::verdict said) {
    change_version(w, errand, version, op->type, {said.changed},
                   [=, &w](const std::vector<object_handle>& back) mutable {
                     said.changed = back[0];
                     w.finish(errand, {});
                     then(std::move(said));
                   });
  };
  change_version(
      w, errand, op->type, version, {asked.object, asked.old}, [=, &w](const std::vector<object_handle>& sent) {
        const admission_case one{of, version, sent[0].pointer(), sent[1].pointer(), home};
        if (whom.hook) return ask_webhook(w, op, whom.hook, one, end);
        read_parameters(w, errand, whom.policy, [=, &w](policies::admission_policy::parameter_list parameters) {
          end(policies::admission_policy::evaluate({*whom.policy, one.of, *one.version, one.object.get(), one.old.get(),
                                                    one.home.get(), std::move(parameters), reviewer_of(w)}));
        });
      });
}

void take_notes(operation& op, api::notes& notes) {
  op.notes.warnings.insert(op.notes.warnings.end(), notes.warnings.begin(), notes.warnings.end());
  op.notes.annotations.merge(notes.annotations);
}

struct mutation {
  operation_ptr op;
  webhook_question asked;
  readmission readmit;
  std::function<void(const object_handle&)> then;
  std::vector<admitter> hooks;
  std::vector<object_handle> left_by{}; ///< the object as each of them left it in the first round
  std::size_t next = 0;                 ///< counts through both rounds
  bool unseen = false;                  ///< the built-in steps have not seen the last change
};

void mutate_on(worker_state& w, const std::shared_ptr<mutation>& m) {
  const auto count = m->hooks.size();
  auto& object = m->asked.object;
  if (m->next % count == 0 && m->readmit && std::exchange(m->unseen, false)) {
    auto again = m->readmit(object);
    if (!again) return w.fail(m->op, again.error());
    if ((*again)->body() != object->body()) object = *again;
  }
  auto is_due = [&](std::size_t i) { return m->hooks[i].reinvoked() && m->left_by[i].pointer() != object.pointer(); };
  if (m->next == 2 * count) return w.step_back(m->op, [m] { m->then(m->asked.object); });
  const auto place = m->next++;
  if (place >= count && !is_due(place - count)) return mutate_on(w, m);
  consult(w, m->op, m->hooks[place % count], m->asked, [=, &w](webhooks::verdict said) {
    take_notes(*m->op, said.notes);
    if (said.refusal) return w.fail(m->op, *said.refusal);
    if (said.changed) m->asked.object = said.changed;
    m->unseen = m->unseen || said.changed;
    m->left_by.push_back(m->asked.object);
    mutate_on(w, m);
  });
}

/// Those whose rules name the request: a cluster may have many for other types.
std::vector<admitter> concerned(worker_state& w, const operation& op, const webhook_question& asked,
                                const std::vector<admitter>& all) {
  const auto types = w.context->env->types();
  const auto of = subject_of(op, asked);
  std::vector<admitter> out;
  std::ranges::copy_if(all, std::back_inserter(out), [&](auto& one) { return one.wanted_version(of, *types); });
  return out;
}

/// Of several refusals the first in their order counts.
void consult_all(worker_state& w, const operation_ptr& op, std::span<const admitter> all, const webhook_question& asked,
                 const std::function<void()>& then) {
  if (all.empty()) return then();
  auto open = std::make_shared<std::size_t>(all.size());
  auto refusals = std::make_shared<std::map<std::size_t, api::status>>();
  for (std::size_t i = 0; i < all.size(); ++i)
    consult(w, op, all[i], asked, [=, &w](webhooks::verdict said) {
      take_notes(*op, said.notes);
      if (said.refusal) refusals->emplace(i, std::move(*said.refusal));
      if (--*open == 0) refusals->empty() ? w.step_back(op, then) : w.fail(op, refusals->begin()->second);
    });
}

} // namespace

void call_mutating(worker_state& w, const operation_ptr& op, webhook_question asked, readmission readmit,
                   std::function<void(const object_handle&)> then) {
  auto hooks = concerned(w, *op, asked, w.hooks.mutating);
  if (hooks.empty()) return then(asked.object);
  mutate_on(w, std::make_shared<mutation>(
                   mutation{op, std::move(asked), std::move(readmit), std::move(then), std::move(hooks)}));
}

void call_validating(worker_state& w, const operation_ptr& op, const webhook_question& asked,
                     std::function<void()> then) {
  const auto all = concerned(w, *op, asked, w.hooks.validating);
  const auto bound = static_cast<std::size_t>(std::ranges::count(all, nullptr, &admitter::hook));
  consult_all(w, op, std::span(all).first(bound), asked,
              [=, &w] { consult_all(w, op, std::span(all).subspan(bound), asked, then); });
}

void call_webhooks(worker_state& w, const operation_ptr& op, const webhook_question& asked,
                   std::function<void(const object_handle&)> then) {
  call_mutating(w, op, asked, {}, [=, &w](const object_handle& object) {
    auto now = asked;
    now.object = object;
    call_validating(w, op, now, [=] { then(object); });
  });
}

} // namespace troupe::actors::apiserver
