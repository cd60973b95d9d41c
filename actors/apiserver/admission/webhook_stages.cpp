#include "actors/apiserver/admission/webhook_calls.hpp"
#include "policies/apiserver/strategy/scale.hpp"

namespace troupe::actors::apiserver {

namespace {

bool writes_scale(const operation& op) { return op.sub && op.sub->name == "scale"; }

object_handle as_requested(const operation& op, const object_handle& stored) {
  if (stored && writes_scale(op)) return api::object::make(policies::strategy::scale_of(*stored, op.type->scale()));
  return op.type->convert ? served(*op.type, stored) : stored;
}

admission_input input_of(const write& x) {
  using action = policies::admission::operation;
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

} // namespace

void dynamic_admission::mutate(const write_ptr& x, const callback& then) {
  auto readmit = [x](const object_handle& changed) -> api::result<object_handle> {
    take_changes(*x, *changed);
    if (auto ok = policies::pipeline::mutate_again(x->context, *x->body, x->old()); !ok)
      return api::failure(ok.error());
    auto seen = as_requested(*x->op, api::object::make(*x->body))->body();
    // A different encoding of managedFields must not cause a reinvocation.
    if (auto* owners = changed->metadata().if_contains("managedFields"))
      api::set_at(seen, {"metadata", "managedFields"}, *owners);
    return api::object::make(std::move(seen));
  };
  call_mutating(x->op, input_of(*x), readmit, [then](const object_handle&) { then(); });
}

void dynamic_admission::validate(const write_ptr& x, const callback& then) {
  call_validating(x->op, input_of(*x), then);
}

} // namespace troupe::actors::apiserver
