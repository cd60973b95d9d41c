#pragma once
#include "actors/apiserver/worker.hpp"
#include "policies/apiserver/admission_policy/parameters.hpp"

/// Admission policies and webhooks on the way of an operation. Where one refuses, the operation ends there.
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
/// The validating ones: all policies at once, then all webhooks.
void call_validating(worker_state& w, const operation_ptr& op, const webhook_question& asked,
                     std::function<void()> then);
/// Both kinds, for what has no steps between them.
void call_webhooks(worker_state& w, const operation_ptr& op, const webhook_question& asked,
                   std::function<void(const object_handle&)> then);

/// Goes on with the parameters of a policy for the operation, or fails it (policy_parameters.cpp).
using on_parameters = std::function<void(policies::admission_policy::parameter_list)>;
void read_parameters(worker_state& w, const operation_ptr& op,
                     const policies::admission_policy::bound_policy_ptr& bound, const on_parameters& then);

} // namespace troupe::actors::apiserver
