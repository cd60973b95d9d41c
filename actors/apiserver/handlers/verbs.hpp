#pragma once
#include "actors/apiserver/worker.hpp"

namespace troupe::actors::apiserver {

/// What a worker does for one operation each; all of them end it.
namespace verbs {
void get(worker_state& w, const operation_ptr& op);
void list(worker_state& w, const operation_ptr& op);
void create(worker_state& w, const operation_ptr& op);
void update(worker_state& w, const operation_ptr& op);
void patch(worker_state& w, const operation_ptr& op);
void apply(worker_state& w, const operation_ptr& op);
void remove(worker_state& w, const operation_ptr& op);
void remove_collection(worker_state& w, const operation_ptr& op);
/// Subresources with bodies of their own kind.
void subresource(worker_state& w, const operation_ptr& op);
void bind(worker_state& w, const operation_ptr& op);
void scale(worker_state& w, const operation_ptr& op);
void evict(worker_state& w, const operation_ptr& op);
void issue_token(worker_state& w, const operation_ptr& op);
/// Kinds that are asked, not stored.
void review(worker_state& w, const operation_ptr& op);
/// What nodes and pods use.
void measured(worker_state& w, const operation_ptr& op);
void component_status(worker_state& w, const operation_ptr& op);
} // namespace verbs

/// The body of the request in the stored version of its type.
[[nodiscard]] api::result<api::json::object> decode_body(const server_context& context, const operation_ptr& op);
/// The object as the request's patch leaves it.
[[nodiscard]] api::result<api::json::object> patched(const operation_ptr& op, const api::object& before);

} // namespace troupe::actors::apiserver
