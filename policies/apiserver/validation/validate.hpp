#pragma once
#include "policies/apiserver/validation/metadata.hpp"

namespace troupe::policies::validation {

/// The rules of one kind beyond those of metadata. `always` holds for every version of an object, `create` for the
/// first one only; `update` and `status` compare with the version before. Null: there are none.
struct rules {
  void (*always)(report& out, const api::json::object& body) = nullptr;
  void (*update)(report& out, const api::json::object& body, const api::json::object& old) = nullptr;
  void (*status)(report& out, const api::json::object& body, const api::json::object& old) = nullptr;
  void (*create)(report& out, const api::json::object& body) = nullptr;
  name_rule name = is_dns_subdomain;
  finalizer_rule finalizers = finalizer_rule::with_domain;
  bool metadata_last = false; ///< metadata is only looked at when nothing else is wrong
};

/// An object that is written for the first time. Empty if it is valid. `body` was decoded, defaulted, admitted and
/// prepared. Source: API validation of 1.36.
[[nodiscard]] api::field_errors validate_create(const rules& kind, scope where, const api::json::object& body);
/// A new version of `old`, written through the main resource.
[[nodiscard]] api::field_errors validate_update(const rules& kind, const api::json::object& body,
                                                const api::json::object& old);
/// A new version of `old`, written through its status subresource.
[[nodiscard]] api::field_errors validate_status_update(const rules& kind, const api::json::object& body,
                                                       const api::json::object& old);

/// Addresses and families that a service asks for; what `old` had is fine. Nothing is given out before they are valid.
[[nodiscard]] api::field_errors validate_service_addresses(const api::json::object& service,
                                                           const api::json::object* old);

/// Payloads of subresources: Scale, Binding, TokenRequest, Eviction. They have no stored form.
[[nodiscard]] api::field_errors validate_scale(const api::json::object& scale);
[[nodiscard]] api::field_errors validate_binding(const api::json::object& binding);
[[nodiscard]] api::field_errors validate_token_request(const api::json::object& request);
/// `name` in the Eviction must be that of the pod in the URL; fails with 400 otherwise.
[[nodiscard]] api::result<void> validate_eviction(const api::json::object& eviction, std::string_view pod_name);
/// New ephemeral containers of a pod: only additions are allowed.
[[nodiscard]] api::field_errors validate_ephemeral_containers(const api::json::object& pod,
                                                              const api::json::object& old);
/// New amounts of resources for the containers of a pod and for the pod: cpu and memory only.
[[nodiscard]] api::field_errors validate_resize(const api::json::object& pod, const api::json::object& old);

} // namespace troupe::policies::validation
