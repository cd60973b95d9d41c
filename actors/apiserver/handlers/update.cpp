#include "actors/apiserver/handlers/update.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/pipeline/applied.hpp"
#include "policies/apiserver/pipeline/patched.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include "policies/apiserver/strategy/scale.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include "policies/framework/mutations.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

namespace strategy = policies::strategy;
namespace validation = policies::validation;
using policies::mutations::bug;

api::result<api::json::object> patched(const operation_ptr& op, const api::object& before) {
  auto& c = *op->what;
  auto* type = op->sub && op->sub->type ? op->sub->type : op->type->type;
  auto done = policies::pipeline::apply_patch(c.content_type, c.body, before, *type,
                                              op->sub ? op->sub->kind : op->type->gvk, query(c, "fieldValidation"));
  if (!done) return api::failure(done.error());
  op->notes.warnings = std::move(done->warnings);
  return std::move(done->body);
}

policies::pipeline::apply_request apply_request_of(const operation& op, api::time_point now) {
  auto& c = *op.what;
  return {{op.manager, op.sub ? op.sub->name : std::string(), now},
          c.body,
          query(c, "fieldValidation"),
          policies::pipeline::flag(c.query, "force")};
}

api::result<api::json::object> scaled(const worker_env& env, const operation_ptr& op, const api::object& current) {
  const bool patches = op->what->what == verb::patch;
  if (patches && policies::pipeline::is_server_side_apply(op->what->content_type)) {
    auto done = policies::pipeline::apply_scale(apply_request_of(*op, env.now()), *op->type, current);
    if (!done) return api::failure(done.error());
    op->owners_noted = true;
    return std::move(done->body);
  }
  auto scale = patches ? patched(op, *api::object::make(strategy::scale_of(current, op->type->scale())))
                       : decode_body(env.config(), *op);
  if (!scale) return scale;
  auto errors = validation::validate_scale(*scale);
  if (!op->type->namespaced) std::erase_if(errors, [](auto& e) { return e.field == "metadata.namespace"; });
  if (!errors.empty()) return api::failure(invalid_payload(*op, errors));
  return strategy::apply_scale(op->type->resource, current, *scale, op->type->scale());
}

/// Kubernetes reports the scale as missing, except for a StatefulSet.
api::group_resource missing_scale(const api::group_resource& type) {
  if (type.resource == "statefulsets") return type;
  return {type.group.empty() ? "autoscaling" : type.group, type.resource + "/scale"};
}

} // namespace

void update_handler::create(const operation_ptr& op) {
  auto body = decode_body(env_.config(), *op);
  if (!body) return op->fail(body.error());
  op->generated_name = api::string_at(*body, {"metadata", "name"}).empty();
  writes_.write_object(op, {}, std::move(*body));
}

task<> update_handler::update(operation_ptr op) {
  auto body = decode_body(env_.config(), *op);
  if (!body) co_return op->fail(body.error());
  const auto version = api::string_at(*body, {"metadata", "resourceVersion"});
  op->versioned = !version.empty() && version != "0";
  const auto found = co_await reader_.fetch(*op);
  if (!found) co_return op->fail(found.error());
  const auto& current = *found;
  if (current) co_return writes_.write_object(op, current, std::move(*body));
  if (!op->type->create_on_update || op->sub) co_return op->fail(api::not_found(op->type->resource, op->what->name));
  if (auto ok = access_.allow(attributes_of(*op->what, "create")); !ok) co_return op->fail(ok.error());
  // A PUT that creates takes whatever resourceVersion the body repeats (apiserver, Store.Update).
  api::erase_at(*body, {"metadata", "resourceVersion"});
  writes_.write_object(op, {}, std::move(*body));
}

task<> update_handler::patch(operation_ptr op) {
  const bool applies = policies::pipeline::is_server_side_apply(op->what->content_type);
  if (!applies)
    if (auto ok = policies::pipeline::check_patch_type(op->what->content_type); !ok) co_return op->fail(ok.error());
  const auto found = co_await reader_.fetch(*op);
  if (!found) co_return op->fail(found.error());
  const auto& current = *found;
  if (applies) co_return server_side_apply(op, current);
  if (!current) co_return op->fail_not_found();
  auto served =
      op->type->convert ? api::object::make(policies::pipeline::to_served(*op->type, *current)) : current.pointer();
  auto body = patched(op, *served);
  if (!body) co_return op->fail(body.error());
  if (active(bug::reused_snapshot)) const_cast<api::json::object&>(current->body()) = *body;
  writes_.write_object(op, current, policies::pipeline::to_stored(*op->type, std::move(*body)));
}

void update_handler::server_side_apply(const operation_ptr& op, const object_handle& current) {
  auto& wanted = op->what->name;
  if (!current && op->sub) return op->fail(api::not_found(op->type->resource, wanted));
  auto done = policies::pipeline::apply_configuration(apply_request_of(*op, env_.now()), *op->type,
                                                      current ? &current->body() : nullptr);
  if (!done) return op->fail(done.error());
  op->notes.warnings = std::move(done->warnings);
  op->owners_noted = true;
  if (current) return writes_.write_object(op, current, std::move(done->body));
  if (auto ok = access_.allow(attributes_of(*op->what, "create")); !ok) return op->fail(ok.error());
  if (api::string_at(done->body, {"metadata", "name"}).empty())
    return op->fail(api::bad_request(fmt::format("the name of the object ({} based on URL) was undeterminable: name "
                                                 "must be provided",
                                                 wanted)));
  if (auto uid = api::string_at(done->body, {"metadata", "uid"}); !uid.empty())
    return op->fail(api::conflict(op->type->resource, wanted,
                                  fmt::format("uid mismatch: the provided object specified uid {}, and no existing "
                                              "object was found",
                                              uid)));
  api::erase_at(done->body, {"metadata", "resourceVersion"});
  writes_.write_object(op, {}, std::move(done->body));
}

task<> update_handler::scale(operation_ptr op) {
  const auto found = co_await reader_.fetch(*op);
  if (!found) co_return op->fail(found.error());
  const auto& current = *found;
  if (op->what->what == verb::get) {
    if (!current) co_return op->fail(api::not_found(missing_scale(op->type->resource), op->what->name));
    co_return op->finish(succeeded(api::object::make(strategy::scale_of(*current, op->type->scale()))));
  }
  if (!current) co_return op->fail_not_found();
  auto next = scaled(env_, op, *current);
  if (!next) co_return op->fail(next.error());
  // This runs again after each conflict.
  if (!std::exchange(op->returns_scale, true))
    op->done = [type = op->type, done = std::move(op->done)](reply r) {
      if (r.ok()) r.object = api::object::make(strategy::scale_of(*r.object, type->scale()));
      done(std::move(r));
    };
  writes_.write_object(op, current, std::move(*next));
}

} // namespace troupe::actors::apiserver
