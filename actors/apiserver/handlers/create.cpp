#include "actors/apiserver/handlers/verbs.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "policies/api/schema/decode.hpp"

/// Create and update.
namespace troupe::actors::apiserver {

api::result<api::json::object> decode_body(const server_context& context, const operation_ptr& op) {
  namespace schema = policies::schema;
  auto& c = *op->what;
  auto& kind = op->sub ? op->sub->kind : op->type->gvk;
  auto* type = op->sub && op->sub->type ? op->sub->type : op->type->type;
  if (c.object) return policies::pipeline::to_stored(*op->type, schema::to_wire(c.object->body(), *type));
  auto validation = schema::parse_field_validation(query(c, "fieldValidation"));
  if (!validation) return api::failure(validation.error());
  auto format = schema::parse_content_type(c.content_type);
  if (!format) return api::failure(format.error());
  auto decoded = type->custom ? schema::decode_custom(*format, c.body, *op->type, *validation)
                              : schema::decode(*format, c.body, kind, *validation, {}, *context.env->types());
  if (!decoded) return api::failure(decoded.error());
  op->notes.warnings = std::move(decoded->warnings);
  // A scale, an eviction or a binding does not pass the steps of a write, which do this for objects.
  if (kind != op->type->gvk)
    if (auto ok = policies::pipeline::take_namespace(*op->type, c.ns, api::ensure_object(decoded->body, {"metadata"}));
        !ok)
      return api::failure(ok.error());
  return policies::pipeline::to_stored(*op->type, std::move(decoded->body));
}

void verbs::create(worker_state& w, const operation_ptr& op) {
  auto body = decode_body(*w.context, op);
  if (!body) return w.fail(op, body.error());
  op->generated_name = api::string_at(*body, {"metadata", "name"}).empty();
  write_object(w, op, {}, std::move(*body));
}

void verbs::update(worker_state& w, const operation_ptr& op) {
  auto body = decode_body(*w.context, op);
  if (!body) return w.fail(op, body.error());
  op->versioned = !api::string_at(*body, {"metadata", "resourceVersion"}).empty();
  auto next = std::make_shared<api::json::object>(std::move(*body));
  api::object_key key{op->type->namespaced ? op->what->ns : "", op->what->name};
  w.fetch(op, op->type->storage, key, -1, [=, &w](const object_handle& current) {
    if (current) return write_object(w, op, current, std::move(*next));
    if (!op->type->create_on_update || op->sub) return w.fail(op, api::not_found(op->type->resource, op->what->name));
    if (auto ok = w.allow(attributes_of(*op->what, "create")); !ok) return w.fail(op, ok.error());
    // A PUT that creates takes whatever resourceVersion the body repeats (apiserver, Store.Update).
    api::erase_at(*next, {"metadata", "resourceVersion"});
    write_object(w, op, {}, std::move(*next));
  });
}

} // namespace troupe::actors::apiserver
