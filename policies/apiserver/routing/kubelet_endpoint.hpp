#pragma once
#include "policies/api/object.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::routing {

/// With the value "true", the certificate of the Node's kubelet is not verified. A kubelet cannot set this label.
inline constexpr std::string_view insecure_kubelet_label = "node-restriction.kubernetes.io/insecure-kubelet-tls";

/// Where a stock kubelet serves HTTPS.
struct kubelet_endpoint {
  std::string node, address;
  std::uint16_t port = 0;
  bool verify = true; ///< The certificate must come from the cluster's CA and be valid for the name `node`.
  bool operator==(const kubelet_endpoint&) const = default;
};

/// Returns nothing unless the Node reports a port and an InternalIP that is not loopback or link-local.
[[nodiscard]] std::optional<kubelet_endpoint> kubelet_endpoint_of(const api::object& node);

} // namespace troupe::policies::routing
