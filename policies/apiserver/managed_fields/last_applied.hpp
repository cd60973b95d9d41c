#pragma once
#include "policies/apiserver/managed_fields/owners.hpp"

/// Objects that `kubectl apply` has managed by its annotation, and now by the server.
namespace troupe::policies::managed_fields {

/// Only this manager goes on with the annotation.
inline constexpr std::string_view annotating_manager = "kubectl";

/// The conflicts without those about fields that are still as the annotation says: they are the same user's.
[[nodiscard]] conflicts without_last_applied(const conflicts& found, const versioned& live, const shape& type);

/// Writes the configuration into the annotation of a body that has one.
void renew_last_applied(json::object& body, const json::object& config);

} // namespace troupe::policies::managed_fields
