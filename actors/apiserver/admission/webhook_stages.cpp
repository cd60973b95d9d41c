#include "actors/apiserver/admission/webhook_calls.hpp"
#include "policies/apiserver/strategy/scale.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace admission_policy = policies::admission_policy;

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

void dynamic_admission::read_parameters(const operation_ptr& op, const admission_policy::bound_policy_ptr& bound,
                                        const on_parameters& then) {
  const auto types = env_.types();
  const auto asked = admission_policy::parameter_query_of(*bound, *types, op->ns());
  if (!asked) return then(tl::unexpected(asked.error()));
  if (!asked->type) return then(std::vector<api::object_ptr>(1));
  const policies::schema::descriptor_ptr type(types, asked->type);
  auto choose = [=](const std::vector<object_handle>& served) {
    then(admission_policy::choose_parameters(*bound, std::vector<api::object_ptr>(served.begin(), served.end())));
  };
  caches_.try_list(type->storage, {{asked->ns, asked->name}, 0}, [=, this](const watch_cache::list_result* all) {
    if (all) return reader_.convert(op, type, all->items, choose);
    then(tl::unexpected(fmt::format("paramKind kind `{}` not yet synced to use for admission", type->gvk.kind)));
  });
}

api::result<void> dynamic_admission::check_parameter_access(const write& x) const {
  auto same = [&](std::string_view member) {
    auto *now = api::find(*x.body, {"spec", member}), *before = x.current->spec().if_contains(member);
    return now && before ? *now == *before : now == before;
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

} // namespace troupe::actors::apiserver
