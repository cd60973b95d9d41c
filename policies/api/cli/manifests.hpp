#pragma once
#include "policies/api/cli/view.hpp"

namespace troupe::policies::kubectl {

/// One YAML or JSON document. A `failure` names line and cause; `lines_before` stand in front of it in its file.
[[nodiscard]] json::value read_document(std::string_view text, std::size_t lines_before = 0);

/// The objects of a file: YAML documents or JSON values one after the other, with the items of lists in their place.
[[nodiscard]] std::vector<json::value> read_manifests(std::string_view bytes);

} // namespace troupe::policies::kubectl
