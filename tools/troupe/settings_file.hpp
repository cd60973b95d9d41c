#pragma once
#include "policies/api/documents/document.hpp"
#include "policies/text/error.hpp"
#include <vector>

namespace troupe::tools {

/// The value of the document is an object, or null for an empty file.
[[nodiscard]] error_or<policies::documents::document> load_settings_file(const std::string& file);
/// Returns the keys that a node's configuration file can have.
[[nodiscard]] std::vector<std::string> node_setting_names();
/// Fails if a node would reject this line of its configuration file.
[[nodiscard]] error_or<> check_node_setting(const std::string& name, const std::string& value);

} // namespace troupe::tools
