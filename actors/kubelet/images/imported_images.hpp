#pragma once
#include <set>
#include <string>
#include <tl/expected.hpp>

namespace troupe::actors::kubelet {

/// Returns the names of the images whose archives are in the node's import directory.
[[nodiscard]] tl::expected<std::set<std::string>, std::string> imported_images(const std::string& data_dir);

} // namespace troupe::actors::kubelet
