#pragma once
#include "policies/api/status.hpp"
#include "policies/apiserver/managed_fields/owners.hpp"
#include "policies/apiserver/managed_fields/track.hpp"

namespace troupe::policies::managed_fields {

/// The object, in its stored version and with its owners, after `by` has applied a configuration of the served version.
/// `live` is the stored object, null for a new one. 409 with causes where others own what would change, unless by
/// `force`; other failures are in Kubernetes' words, too.
[[nodiscard]] api::result<json::object> apply_configuration(const author& by, const schema::descriptor& type,
                                                            const json::object* live, const json::value& config,
                                                            bool force, conversion_cache* conversions = nullptr);

/// 409 with a cause for every field that somebody else owns. Managers are named by their identifiers.
[[nodiscard]] api::status conflict_status(const conflicts& found);

// Objects that `kubectl apply` has managed by its annotation, and now by the server.

/// Only this manager goes on with the annotation.
inline constexpr std::string_view annotating_manager = "kubectl";

/// The conflicts without those about fields that are still as the annotation says: they are the same user's.
[[nodiscard]] conflicts without_last_applied(const conflicts& found, const versioned& live, const shape& type);

/// Writes the configuration into the annotation of a body that has one.
void renew_last_applied(json::object& body, const json::object& config);

} // namespace troupe::policies::managed_fields
