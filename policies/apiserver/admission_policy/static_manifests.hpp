#pragma once
#include "policies/api/object.hpp"
#include "policies/text/error.hpp"
#include <vector>

/// Admission policies and webhooks that come from the API server's configuration instead of the API.
namespace troupe::policies::admission_policy {

/// Parses a YAML or JSON file. Lists are replaced by their items.
[[nodiscard]] error_or<std::vector<api::json::value>> manifest_documents(std::string_view content);

/// Returns the `staticManifestsDir` of each plugin of an AdmissionConfiguration. Any other option is an error.
[[nodiscard]] error_or<std::vector<std::string>> manifest_directories(const api::json::value& configuration);

/// Decodes, defaults and validates policies, bindings and webhook configurations. They must not refer to API objects.
[[nodiscard]] error_or<std::vector<api::object_ptr>> read_static_manifests(std::string_view content);

} // namespace troupe::policies::admission_policy
