#include "actors/apiserver/registry.hpp"
#include "policies/apiserver/strategy/binding.hpp"
#include "policies/apiserver/validation/validate.hpp"

namespace troupe::actors::apiserver {

namespace {

/// Kubernetes reports an invalid Binding as an internal error without a reason.
api::status invalid_binding(const api::field_errors& errors) {
  api::status out;
  out.code = 500;
  for (auto& error : errors)
    out.message += (out.message.empty() ? "" : ", ") + error.field + ": " + error.message();
  if (errors.size() > 1) out.message = "[" + out.message + "]";
  return out;
}

} // namespace

void resource_registry::bind(const operation_ptr& op) {
  auto binding = decode_body(env_.config(), *op);
  if (!binding) return op->fail(binding.error());
  if (op->what->name.empty()) {
    // The older form, POST …/bindings, names the pod in the binding.
    auto with_name = std::make_shared<call>(*op->what);
    with_name->name = api::string_at(*binding, {"metadata", "name"});
    op->what = shared<call>{std::move(with_name)};
  }
  if (auto errors = policies::validation::validate_binding(*binding); !errors.empty())
    return op->fail(invalid_binding(errors));
  auto shared_binding = std::make_shared<api::json::object>(std::move(*binding));
  reader_.fetch(op, {"", "pods"}, {op->what->ns, op->what->name}, -1, [=, this](const object_handle& pod) {
    if (!pod) return op->fail(api::not_found({"", "pods"}, op->what->name));
    writes_.admit_posted(op, std::move(*shared_binding), pod, [=, this](const api::json::object& admitted) {
      auto bound = policies::strategy::bind_pod(*pod, admitted, env_.now());
      if (!bound) return op->fail(bound.error());
      auto respond = [op](std::int64_t) { op->finish(created()); };
      if (op->dry_run) return respond(0);
      auto body = std::make_shared<api::json::object>(std::move(*bound));
      commits_.commit(op, {pod->key(), pod->revision(), std::move(body), pod}, respond);
    });
  });
}

} // namespace troupe::actors::apiserver
