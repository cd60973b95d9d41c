#pragma once
#include "policies/api/cli/view.hpp"

namespace troupe::policies::kubectl {

/// Byte for byte as sigs.k8s.io/yaml writes it: keys in natural order, literal blocks, lines folded at 80 columns.
[[nodiscard]] std::string go_yaml(const json::value& value);

} // namespace troupe::policies::kubectl
