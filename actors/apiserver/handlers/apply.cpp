#include "actors/apiserver/handlers/apply.hpp"
#include "actors/apiserver/handlers/verbs.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include <fmt/format.h>

/// Server-side apply: merges a configuration into what is there, and goes on as an update or a create.
namespace troupe::actors::apiserver {

namespace pipeline = policies::pipeline;

pipeline::apply_request apply_request_of(const operation& op, api::time_point now) {
  auto& c = *op.what;
  return {{op.manager, op.sub ? op.sub->name : std::string(), now},
          c.body,
          query(c, "fieldValidation"),
          pipeline::flag(c.query, "force")};
}

void verbs::apply(worker_state& w, const operation_ptr& op) {
  api::object_key key{op->type->namespaced ? op->what->ns : "", op->what->name};
  w.fetch(op, op->type->storage, key, -1, [=, &w](const object_handle& current) {
    auto& wanted = op->what->name;
    if (!current && op->sub) return w.fail(op, api::not_found(op->type->resource, wanted));
    auto done = pipeline::apply_configuration(apply_request_of(*op, w.context->env->now()), *op->type,
                                              current ? &current->body() : nullptr);
    if (!done) return w.fail(op, done.error());
    op->notes.warnings = std::move(done->warnings);
    op->owners_noted = true;
    if (current) return write_object(w, op, current, std::move(done->body));
    if (auto ok = w.allow(attributes_of(*op->what, "create")); !ok) return w.fail(op, ok.error());
    if (api::string_at(done->body, {"metadata", "name"}).empty())
      return w.fail(op,
                    api::bad_request(fmt::format("the name of the object ({} based on URL) was undeterminable: name "
                                                 "must be provided",
                                                 wanted)));
    if (auto uid = api::string_at(done->body, {"metadata", "uid"}); !uid.empty())
      return w.fail(op, api::conflict(op->type->resource, wanted,
                                      fmt::format("uid mismatch: the provided object specified uid {}, and no existing "
                                                  "object was found",
                                                  uid)));
    api::erase_at(done->body, {"metadata", "resourceVersion"});
    write_object(w, op, {}, std::move(done->body));
  });
}

} // namespace troupe::actors::apiserver
