#pragma once
#include "policies/apiserver/admission_policy/policy.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"
#include "policies/text/error.hpp"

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
[[nodiscard]] webhooks::verdict validate(const evaluation& asked); ///< validating.cpp
[[nodiscard]] webhooks::verdict mutate(const evaluation& asked);   ///< mutating.cpp

/// The scope of one run of a policy. Views the request, the policy and the two documents.
[[nodiscard]] webhooks::request_scope scope_of(const evaluation& asked, const json::value& request,
                                               const json::value& home, const json::value& parameter);

} // namespace troupe::policies::admission_policy
