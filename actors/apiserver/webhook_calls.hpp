#pragma once
#include "actors/apiserver/worker.hpp"

/// Admission webhooks on the way of an operation. Where one refuses, the operation ends there.
namespace troupe::actors::apiserver {

/// What the webhooks are asked about. The objects are as the sender sees them: in the version that was asked for, or
/// of the kind of the subresource. Either may be null.
struct webhook_question {
  policies::admission::operation what;
  object_handle object, old;
  api::json::object options = {}; ///< of a deletion
};

/// Takes an object that a webhook has changed through the built-in steps again.
using readmission = std::function<api::result<object_handle>(const object_handle& changed)>;

/// The mutating ones, one after another; those that ask for it once more if the object changed after them. `then` gets
/// the object as they leave it: the same one if none changed it. `readmit` may be empty.
void call_mutating(worker_state& w, const operation_ptr& op, webhook_question asked, readmission readmit,
                   std::function<void(const object_handle&)> then);
/// The validating ones, all at once.
void call_validating(worker_state& w, const operation_ptr& op, const webhook_question& asked,
                     std::function<void()> then);
/// Both kinds, for what has no steps between them.
void call_webhooks(worker_state& w, const operation_ptr& op, const webhook_question& asked,
                   std::function<void(const object_handle&)> then);

} // namespace troupe::actors::apiserver
