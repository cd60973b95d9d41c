#include "actors/apiserver/handlers/apply.hpp"
#include "actors/apiserver/handlers/verbs.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/pipeline/patched.hpp"
#include "policies/framework/mutations.hpp"

/// Patch: read, apply, and go on as an update; a lost race starts again.
namespace troupe::actors::apiserver {

namespace {

using policies::mutations::bug;

void patch_current(worker_state& w, const operation_ptr& op, const object_handle& current) {
  namespace pipeline = policies::pipeline;
  auto served = op->type->convert ? api::object::make(pipeline::to_served(*op->type, *current)) : current.pointer();
  auto body = patched(op, *served);
  if (!body) return w.fail(op, body.error());
  if (active(bug::reused_snapshot)) const_cast<api::json::object&>(current->body()) = *body;
  write_object(w, op, current, pipeline::to_stored(*op->type, std::move(*body)));
}

} // namespace

api::result<api::json::object> patched(const operation_ptr& op, const api::object& before) {
  auto& c = *op->what;
  auto* type = op->sub && op->sub->type ? op->sub->type : op->type->type;
  auto done = policies::pipeline::apply_patch(c.content_type, c.body, before, *type,
                                              op->sub ? op->sub->kind : op->type->gvk, query(c, "fieldValidation"));
  if (!done) return api::failure(done.error());
  op->notes.warnings = std::move(done->warnings);
  return std::move(done->body);
}

void verbs::patch(worker_state& w, const operation_ptr& op) {
  if (policies::pipeline::is_server_side_apply(op->what->content_type)) return verbs::apply(w, op);
  if (auto ok = policies::pipeline::check_patch_type(op->what->content_type); !ok) return w.fail(op, ok.error());
  w.fetch_current(op, [=, &w](const object_handle& current) { patch_current(w, op, current); });
}

} // namespace troupe::actors::apiserver
