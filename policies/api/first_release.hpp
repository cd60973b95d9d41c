#pragma once
#include "policies/api/views/core_v1.hpp"

namespace troupe::api {

/// This release declares no features, so only its version identifies it.
inline constexpr std::string_view first_release = "0.1.0";

/// Returns the Troupe version of a node, or an empty string for a stock kubelet.
[[nodiscard]] inline std::string_view troupe_version_of(corev1::node node) {
  constexpr std::string_view marker = "+troupe-";
  const auto version = node.status().node_info().kubelet_version();
  const auto at = version.find(marker);
  return at == std::string_view::npos ? std::string_view() : version.substr(at + marker.size());
}

} // namespace troupe::api
