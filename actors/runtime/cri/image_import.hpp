#pragma once
#include "policies/text/error.hpp"
#include <string>
#include <vector>

namespace troupe::actors::cri {

/// Loads an OCI layout directory, an OCI archive or a docker-save archive into the runtime behind `endpoint`; the names
/// loaded. The interface has no such call: it is containerd's own program that does it.
[[nodiscard]] error_or<std::vector<std::string>> import_image(const std::string& endpoint, const std::string& path);

/// The names in what that program prints.
[[nodiscard]] std::vector<std::string> imported_names(std::string_view output);

} // namespace troupe::actors::cri
