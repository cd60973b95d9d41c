#pragma once
#include "tools/kubectl/command.hpp"

/// A dry run cannot use a CRD or a namespace that the import has yet to create. These functions apply the API server's
/// rules instead, and throw a `failure` for an object that it would reject.
namespace troupe::tools::kubectl::importing {

/// `definition` must be a valid CRD with the version of `resource`. Returns a warning, or an empty string.
[[nodiscard]] std::string validate_custom_resource(const item& resource, json::value definition);
void validate_pod_security(const item& pod, const item& ns);

} // namespace troupe::tools::kubectl::importing
