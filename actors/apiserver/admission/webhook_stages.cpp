#include "actors/apiserver/admission/webhook_calls.hpp"
#include "actors/apiserver/type_hooks.hpp"
#include "policies/apiserver/strategy/scale.hpp"

/// Webhooks among the stages of a write, which works on the stored form of whole objects.
namespace troupe::actors::apiserver {

namespace {

bool writes_scale(const operation& op) { return op.sub && op.sub->name == "scale"; }

object_handle as_sender_sees(const operation& op, const object_handle& stored) {
  if (stored && writes_scale(op)) return api::object::make(policies::strategy::scale_of(*stored, op.type->scale()));
  return op.type->convert ? served(*op.type, stored) : stored;
}

webhook_question question_about(const write& x) {
  using action = policies::admission::operation;
  return {x.current ? action::update : action::create, as_sender_sees(*x.op, api::object::make(*x.body)),
          as_sender_sees(*x.op, x.current)};
}

/// Who owns which field is not for a webhook to say.
void take_changes(write& x, const api::object& changed) {
  if (writes_scale(*x.op))
    return policies::schema::put_at(*x.body, x.op->type->scale().wanted, api::int_at(changed.spec(), {"replicas"}));
  auto next = policies::pipeline::to_stored(*x.op->type, changed.body());
  api::erase_at(next, {"metadata", "managedFields"});
  if (auto* owners = api::find(*x.body, {"metadata", "managedFields"}))
    api::set_at(next, {"metadata", "managedFields"}, *owners);
  *x.body = std::move(next);
}

} // namespace

void ask_mutating_webhooks(worker_state& w, const write_ptr& x) {
  if (w.hooks.mutating.empty()) return proceed(w, x);
  auto readmit = [x](const object_handle& changed) -> api::result<object_handle> {
    take_changes(*x, *changed);
    if (auto ok = policies::pipeline::mutate_again(x->context, *x->body, x->current.pointer().get()); !ok)
      return api::failure(ok.error());
    auto seen = as_sender_sees(*x->op, api::object::make(*x->body))->body();
    // The form of the owners is no change.
    if (auto* owners = changed->metadata().if_contains("managedFields"))
      api::set_at(seen, {"metadata", "managedFields"}, *owners);
    return api::object::make(std::move(seen));
  };
  call_mutating(w, x->op, question_about(*x), readmit, [x, &w](const object_handle&) { proceed(w, x); });
}

void ask_validating_webhooks(worker_state& w, const write_ptr& x) {
  if (w.hooks.validating.empty()) return proceed(w, x);
  call_validating(w, x->op, question_about(*x), [x, &w] {
    confirm_addresses(w, x);
    proceed(w, x);
  });
}

void ask_about_posted(worker_state& w, const write_ptr& x) {
  if (w.hooks.empty()) return proceed(w, x);
  call_webhooks(w, x->op, {policies::admission::operation::create, api::object::make(*x->body), {}},
                [x, &w](const object_handle& object) {
                  *x->body = object->body();
                  proceed(w, x);
                });
}

} // namespace troupe::actors::apiserver
