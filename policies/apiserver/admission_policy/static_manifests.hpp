#pragma once
#include "policies/api/object.hpp"
#include <tl/expected.hpp>
#include <vector>

/// Admission policies and webhooks that come from the API server's configuration instead of the API.
namespace troupe::policies::admission_policy {

/// Parses a YAML or JSON file. Lists are replaced by their items.
[[nodiscard]] tl::expected<std::vector<api::json::value>, std::string> manifest_documents(std::string_view content);

/// Returns the `staticManifestsDir` of each plugin of an AdmissionConfiguration. Any other option is an error.
[[nodiscard]] tl::expected<std::vector<std::string>, std::string>
manifest_directories(const api::json::value& configuration);

/// Decodes, defaults and validates policies, bindings and webhook configurations. They must not refer to API objects.
[[nodiscard]] tl::expected<std::vector<api::object_ptr>, std::string> read_static_manifests(std::string_view content);

} // namespace troupe::policies::admission_policy
