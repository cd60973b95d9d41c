#pragma once
#include "policies/apiserver/admission_policy/policy.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"
#include "policies/text/error.hpp"

/// Unlike in Kubernetes, an expression of unknown type needs no `== true`, and `dyn(variables)` is empty. `request` and
/// `namespaceObject` are untyped, so a misspelled field fails only at run time. Defaults are applied after all mutating
/// policies, not between them, and IfNeeded reinvokes a policy only if another one changed the object.
namespace troupe::policies::admission_policy {

/// A request that a bound policy matches, with all that its expressions may look at.
struct evaluation {
  const bound_policy& bound;
  const webhooks::subject& of;
  const schema::descriptor& version; ///< that the objects are in
  const api::object *object, *old;   ///< either may be null
  const api::object* home;           ///< their namespace; null outside of any
  error_or<std::vector<api::object_ptr>> parameters;
  cel::access_review review;
};

/// By the kind of the policy.
[[nodiscard]] webhooks::verdict evaluate(const evaluation& asked);

} // namespace troupe::policies::admission_policy
