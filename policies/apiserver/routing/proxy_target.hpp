#pragma once
#include "policies/api/object.hpp"
#include "policies/api/status.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Where the requests of …/pods/NAME/proxy/…, …/services/NAME/proxy/… and …/nodes/NAME/proxy/… go.
namespace troupe::policies::routing {

/// `[scheme:]name[:port]`, as the path names what is behind a proxy. The port may be a name.
struct proxy_name {
  std::string scheme, name, port;
  [[nodiscard]] bool secure() const noexcept { return scheme == "https"; }
};
/// Nothing without a name, and for schemes other than http and https.
[[nodiscard]] std::optional<proxy_name> split_proxy_name(std::string_view text);

/// A port at an address of a pod or a node.
struct proxy_address {
  std::string ip;
  std::uint16_t port = 0;
  std::string pod; ///< behind a service: which one
};

/// The pod's address with the port that is asked for, else its first one, else that of the scheme.
[[nodiscard]] api::result<proxy_address> proxy_address_of_pod(const api::object& pod, const proxy_name& asked);
/// Whether the pod has that address now.
[[nodiscard]] bool has_address(const api::object& pod, std::string_view ip);

/// The name that the service gives to the port: by its number, or as it was asked for.
[[nodiscard]] api::result<std::string> port_name_of(const api::object& service, const proxy_name& asked);
/// The addresses of pods behind that port, beginning at a place that `seed` chooses. Others are not for proxies:
/// whoever may write endpoints could reach any host through them.
[[nodiscard]] std::vector<proxy_address> proxy_addresses_of(const api::object& endpoints, std::string_view port_name,
                                                            std::uint64_t seed);

/// The node's address with the port that is asked for.
[[nodiscard]] api::result<proxy_address> proxy_address_of_node(const api::object& node, const proxy_name& asked);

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
