#pragma once
#include "policies/text/error.hpp"
#include <set>
#include <string>

namespace troupe::actors::kubelet {

/// Returns the names of the images whose archives are in the node's import directory.
[[nodiscard]] error_or<std::set<std::string>> imported_images(const std::string& data_dir);

} // namespace troupe::actors::kubelet
