#include "actors/apiserver/admission/webhook_calls.hpp"
#include "actors/apiserver/type_hooks.hpp"
#include "actors/apiserver/versions.hpp"
#include <fmt/format.h>

/// The parameters of admission policies: reading them, and who may name them.
namespace troupe::actors::apiserver {

namespace admission_policy = policies::admission_policy;

void read_parameters(worker_state& w, const operation_ptr& op, const admission_policy::bound_policy_ptr& bound,
                     const on_parameters& then) {
  const auto types = w.context->env->types();
  const auto asked = admission_policy::parameter_query_of(*bound, *types, op->type->namespaced ? op->what->ns : "");
  if (!asked) return then(tl::unexpected(asked.error()));
  if (!asked->type) return then(std::vector<api::object_ptr>(1));
  const policies::schema::descriptor_ptr type(types, asked->type);
  auto unread = [=] {
    then(tl::unexpected(fmt::format("paramKind kind `{}` not yet synced to use for admission", type->gvk.kind)));
  };
  auto choose = [=](const std::vector<object_handle>& served) {
    std::vector<api::object_ptr> found;
    for (auto& each : served)
      found.push_back(each.pointer());
    then(admission_policy::choose_parameters(*bound, std::move(found)));
  };
  w.follower.when_there(type->storage, [=, &w] {
    auto& cache = w.caches[type->storage.text()];
    if (!cache) return unread();
    w.self
        ->request(cache, w.context->read_timeout, list_atom::value,
                  share(watch_cache::list_query{{asked->ns, asked->name}, 0}))
        .then([=, &w](const shared<watch_cache::list_result>& all) { convert(w, op, type, all->items, choose); },
              [=](caf::error&) { unread(); });
  });
}

void check_parameter_rights(worker_state& w, const write_ptr& x) {
  auto same = [&](std::string_view member) {
    auto *now = api::find(*x->body, {"spec", member}), *before = x->current->spec().if_contains(member);
    return now && before ? *now == *before : now == before;
  };
  if (x->current && same("paramKind") && same("paramRef") && same("policyName")) return proceed(w, x);
  auto& of_kind = x->op->type->storage.resource.starts_with("mutating") ? admission_policy::mutating_type
                                                                        : admission_policy::validating_type;
  const auto named = w.hooks.brought[of_kind].find({"", std::string(api::string_at(*x->body, {"spec", "policyName"}))});
  auto wanted = admission_policy::right_to_refer(*x->body, named.get(), *w.context->env->types());
  if (!wanted) return proceed(w, x);
  auto& who = x->op->what->who;
  wanted->who = {who.name, who.uid, who.groups};
  if (w.allow(*wanted)) return proceed(w, x);
  const api::field_error refusal{api::field_error_type::forbidden,
                                 api::find(*x->body, {"spec", "paramRef"}) ? "spec.paramRef" : "spec.paramKind", "",
                                 policies::authorization::forbidden_text(*wanted)};
  w.fail(x->op, api::invalid(admission_policy::group, x->op->type->gvk.kind,
                             api::string_at(*x->body, {"metadata", "name"}), {refusal}));
}

} // namespace troupe::actors::apiserver
