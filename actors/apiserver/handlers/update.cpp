#include "actors/apiserver/handlers/update.hpp"
#include "actors/apiserver/request_limits.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/api/document_memory.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/custom_resources/version_conversion.hpp"
#include "policies/apiserver/pipeline/patched.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include "policies/apiserver/strategy/scale.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include "policies/framework/health/problems/managed_fields_not_converted.hpp"
#include "policies/framework/mutations.hpp"
#include <fmt/format.h>

// An update or patch starts from the cached version of its object, without a consistent read, because the transaction
// compares the revision. If it is rejected or changes nothing, a consistent read confirms that version, or the request
// starts again. Dry runs, Services and objects that the cache lacks always need a consistent read.

namespace troupe::actors::apiserver {

namespace {

namespace strategy = policies::strategy;
namespace validation = policies::validation;
using policies::custom_resources::has_converted_managers;
using policies::managed_fields::conversion_cache;
using policies::mutations::bug;

/// Only for an injected bug. A parsed object never frees its values, so they must not come from the heap.
void overwrite_cached_object(const api::object& cached, const api::json::object& body) {
  static api::document_memory memory(0);
  const api::document_memory::filling here(memory);
  const_cast<api::json::object&>(cached.body()) = body;
}

api::result<api::json::object> patched(const worker_env& env, const operation_ptr& op, const api::object& before) {
  auto& c = *op->what;
  auto* type = op->sub && op->sub->type ? op->sub->type : op->type->type;
  auto done =
      policies::pipeline::apply_patch(c.content_type, c.body, before, *type, op->sub ? op->sub->kind : op->type->gvk,
                                      query(c, "fieldValidation"), request_decode_limits(env.config()));
  if (!done) return api::failure(done.error());
  op->notes.warnings = std::move(done->warnings);
  return std::move(done->body);
}

policies::managed_fields::author author_of(const operation& op, api::time_point now) {
  return {op.manager, op.sub ? op.sub->name : std::string(), now};
}

api::result<policies::pipeline::patched> apply_once(const worker_env& env, const operation& op,
                                                    const object_handle& current, conversion_cache* conversions) {
  const auto& c = *op.what;
  const policies::pipeline::apply_request request{author_of(op, env.now()),
                                                  c.body,
                                                  query(c, "fieldValidation"),
                                                  policies::pipeline::flag(c.query, "force"),
                                                  conversions,
                                                  request_decode_limits(env.config())};
  if (op.sub && op.sub->name == "scale") return policies::pipeline::apply_scale(request, *op.type, *current);
  return policies::pipeline::apply_configuration(request, *op.type, current ? &current->body() : nullptr);
}

api::result<api::json::object> scaled(const worker_env& env, const operation_ptr& op, const api::object& current) {
  const bool patches = op->what->what == verb::patch;
  auto scale = patches ? patched(env, op, *api::object::make(strategy::scale_of(current, op->type->scale())))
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
  const auto found = co_await reader_.fetch_for_update(op);
  if (!found) co_return op->fail(found.error());
  const auto& current = *found;
  if (current) co_return replace(op, current, std::move(*body));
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
  const auto found = co_await reader_.fetch_for_update(op);
  if (!found) co_return op->fail(found.error());
  const auto& current = *found;
  if (applies) co_return start_task(server_side_apply(op, current));
  if (!current) co_return op->fail_not_found();
  auto served =
      op->type->convert ? api::object::make(policies::pipeline::to_served(*op->type, *current)) : current.pointer();
  auto body = patched(env_, op, *served);
  if (!body) co_return op->fail(body.error());
  if (active(bug::reused_snapshot)) overwrite_cached_object(*current, *body);
  replace(op, current, policies::pipeline::to_stored(*op->type, std::move(*body)));
}

void update_handler::replace(const operation_ptr& op, const object_handle& current, api::json::object body) {
  if (op->owners_noted || op->manager.empty() || !has_converted_managers(*op->type, *current))
    return writes_.write_object(op, current, std::move(body));
  start_task(replace_across_versions(op, current, std::move(body)));
}

task<> update_handler::replace_across_versions(operation_ptr op, object_handle current, api::json::object body) {
  conversion_cache conversions(env_.types(), op->type, current.pointer());
  for (;;) {
    auto tracked = body;
    policies::managed_fields::track(author_of(*op, env_.now()), *op->type, &current->body(), tracked, &conversions);
    op->owners_noted = !conversions.missing();
    if (op->owners_noted) co_return writes_.write_object(op, current, std::move(tracked));
    const auto converted = co_await reader_.convert_missing(conversions);
    if (converted) continue;
    // As in Kubernetes, field management never fails an update. The pipeline compares the fields by name instead.
    const auto message = "metadata.managedFields may be inaccurate: " + converted.error().message;
    op->notes.warnings.push_back(message);
    health::reporter(*env_.self()).record(health::managed_fields_not_converted, op->type->storage.text(), message);
    co_return writes_.write_object(op, current, std::move(body));
  }
}

task<api::result<api::json::object>> update_handler::merge_configuration(operation_ptr op, object_handle current) {
  std::unique_ptr<conversion_cache> conversions;
  if (current && has_converted_managers(*op->type, *current))
    conversions = std::make_unique<conversion_cache>(env_.types(), op->type, current.pointer());
  auto merged = apply_once(env_, *op, current, conversions.get());
  while (conversions && conversions->missing()) {
    const auto converted = co_await reader_.convert_missing(*conversions);
    if (!converted) co_return api::failure(converted.error());
    merged = apply_once(env_, *op, current, conversions.get());
  }
  if (!merged) co_return api::failure(merged.error());
  op->notes.warnings = std::move(merged->warnings);
  op->owners_noted = true;
  co_return std::move(merged->body);
}

task<> update_handler::server_side_apply(operation_ptr op, object_handle current) {
  auto& wanted = op->what->name;
  if (!current && op->sub) co_return op->fail(api::not_found(op->type->resource, wanted));
  auto body = co_await merge_configuration(op, current);
  if (!body) co_return op->fail(body.error());
  if (current) co_return writes_.write_object(op, current, std::move(*body));
  if (auto ok = access_.allow(attributes_of(*op->what, "create")); !ok) co_return op->fail(ok.error());
  if (api::string_at(*body, {"metadata", "name"}).empty())
    co_return op->fail(api::bad_request(
        fmt::format("the name of the object ({} based on URL) was undeterminable: name must be provided", wanted)));
  if (auto uid = api::string_at(*body, {"metadata", "uid"}); !uid.empty())
    co_return op->fail(api::conflict(
        op->type->resource, wanted,
        fmt::format("uid mismatch: the provided object specified uid {}, and no existing object was found", uid)));
  api::erase_at(*body, {"metadata", "resourceVersion"});
  writes_.write_object(op, {}, std::move(*body));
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
  api::result<api::json::object> next;
  if (op->what->what == verb::patch && policies::pipeline::is_server_side_apply(op->what->content_type))
    next = co_await merge_configuration(op, current);
  else
    next = scaled(env_, op, *current);
  if (!next) co_return op->fail(next.error());
  // This runs again after each conflict.
  if (!std::exchange(op->returns_scale, true))
    op->done = [type = op->type, done = std::move(op->done)](reply r) {
      if (r.ok()) r.object = api::object::make(strategy::scale_of(*r.object, type->scale()));
      done(std::move(r));
    };
  replace(op, current, std::move(*next));
}

} // namespace troupe::actors::apiserver
