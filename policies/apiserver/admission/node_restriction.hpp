#pragma once
#include <string_view>

namespace troupe::policies::admission {

/// Whether NodeRestriction forbids a node to set this label on itself, because the label decides what runs there.
[[nodiscard]] bool is_restricted_node_label(std::string_view label);

} // namespace troupe::policies::admission
