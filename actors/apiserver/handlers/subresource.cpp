#include "actors/apiserver/handlers/apply.hpp"
#include "actors/apiserver/handlers/commit.hpp"
#include "actors/apiserver/handlers/verbs.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/strategy/binding.hpp"
#include "policies/apiserver/strategy/scale.hpp"
#include "policies/apiserver/validation/validate.hpp"

/// Subresources with bodies of their own kind. Eviction and tokens have files of their own.
namespace troupe::actors::apiserver {

namespace {

namespace strategy = policies::strategy;
namespace validation = policies::validation;

api::json::object success_status(int code) {
  return {{"kind", "Status"},
          {"apiVersion", "v1"},
          {"metadata", api::json::object{}},
          {"status", "Success"},
          {"code", code}};
}

/// Kubernetes has no reason for these, and calls them its own failure.
api::status wrong_binding(const api::field_errors& errors) {
  api::status out;
  out.code = 500;
  for (auto& error : errors)
    out.message += (out.message.empty() ? "" : ", ") + error.field + ": " + error.message();
  if (errors.size() > 1) out.message = "[" + out.message + "]";
  return out;
}

api::result<api::json::object> scaled(worker_state& w, const operation_ptr& op, const api::object& current) {
  const bool patches = op->what->what == verb::patch;
  if (patches && policies::pipeline::is_server_side_apply(op->what->content_type)) {
    auto done = policies::pipeline::apply_scale(apply_request_of(*op, w.context->env->now()), *op->type, current);
    if (!done) return api::failure(done.error());
    op->owners_noted = true;
    return std::move(done->body);
  }
  auto scale = patches ? patched(op, *api::object::make(strategy::scale_of(current, op->type->scale())))
                       : decode_body(*w.context, op);
  if (!scale) return scale;
  auto errors = validation::validate_scale(*scale);
  if (!op->type->namespaced) std::erase_if(errors, [](auto& e) { return e.field == "metadata.namespace"; });
  if (!errors.empty())
    return api::failure(invalid_payload(*op, errors));
  return strategy::apply_scale(op->type->resource, current, *scale, op->type->scale());
}

} // namespace

api::status invalid_payload(const operation& op, const api::field_errors& errors) {
  return api::invalid(op.sub->kind.group, op.sub->kind.kind, op.what->name, errors);
}

void verbs::subresource(worker_state& w, const operation_ptr& op) {
  auto& asked = op->sub->name;
  if (asked == "scale") return verbs::scale(w, op);
  if (asked == "binding") return verbs::bind(w, op);
  if (asked == "eviction") return verbs::evict(w, op);
  if (asked == "token") return verbs::issue_token(w, op);
  w.fail(op, api::bad_request("this request requires a dedicated connection"));
}

void verbs::bind(worker_state& w, const operation_ptr& op) {
  auto binding = decode_body(*w.context, op);
  if (!binding) return w.fail(op, binding.error());
  if (op->what->name.empty()) {
    // The older form, POST …/bindings, names the pod in the binding.
    auto with_name = std::make_shared<call>(*op->what);
    with_name->name = api::string_at(*binding, {"metadata", "name"});
    op->what = shared<call>{std::move(with_name)};
  }
  if (auto errors = validation::validate_binding(*binding); !errors.empty()) return w.fail(op, wrong_binding(errors));
  auto shared_binding = std::make_shared<api::json::object>(std::move(*binding));
  w.fetch(op, {"", "pods"}, {op->what->ns, op->what->name}, -1, [=, &w](const object_handle& pod) {
    if (!pod) return w.fail(op, api::not_found({"", "pods"}, op->what->name));
    admit_posted(w, op, std::move(*shared_binding), pod, [=, &w](const api::json::object& admitted) {
      auto bound = strategy::bind_pod(*pod, admitted, w.context->env->now());
      if (!bound) return w.fail(op, bound.error());
      auto answer = [=, &w](std::int64_t) { w.finish(op, succeeded(api::object::make(success_status(201)), 201)); };
      if (op->dry_run) return answer(0);
      auto body = std::make_shared<api::json::object>(std::move(*bound));
      commit(w, op, {pod->key(), pod->revision(), std::move(body), pod}, answer);
    });
  });
}

namespace {

/// What Kubernetes says is not there: the scale, and of a stateful set the set.
api::group_resource missing_scale(const api::group_resource& type) {
  if (type.resource == "statefulsets") return type;
  return {type.group.empty() ? "autoscaling" : type.group, type.resource + "/scale"};
}

} // namespace

void verbs::scale(worker_state& w, const operation_ptr& op) {
  if (op->what->what == verb::get)
    return w.fetch(op, op->type->storage, {op->what->ns, op->what->name}, -1, [=, &w](const object_handle& found) {
      if (!found) return w.fail(op, api::not_found(missing_scale(op->type->resource), op->what->name));
      w.finish(op, succeeded(api::object::make(strategy::scale_of(*found, op->type->scale()))));
    });
  w.fetch_current(op, [=, &w](const object_handle& current) {
    auto next = scaled(w, op, *current);
    if (!next) return w.fail(op, next.error());
    auto inner = std::make_shared<operation>(*op);
    inner->order_key.clear();
    ++w.in_progress;
    inner->done = [=, &w](reply r) {
      if (r.ok()) r.object = api::object::make(strategy::scale_of(*r.object, op->type->scale()));
      w.finish(op, std::move(r));
    };
    write_object(w, inner, current, std::move(*next));
  });
}

} // namespace troupe::actors::apiserver
