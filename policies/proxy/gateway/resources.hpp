#pragma once
#include "policies/api/list_at.hpp"
#include "policies/api/object_table.hpp"
#include <array>
#include <functional>
#include <optional>

/// The Gateway API. Its definitions are the user's, so no default and no rule of them is taken for granted.
namespace troupe::policies::gateway {

namespace json = api::json;
using api::list_at;

inline constexpr std::string_view group = "gateway.networking.k8s.io", controller_name = "troupe.dev/gateway",
                                  own_class_name = "troupe";

inline const api::group_resource classes_type{std::string(group), "gatewayclasses"},
    gateways_type{std::string(group), "gateways"}, grants_type{std::string(group), "referencegrants"},
    backend_tls_type{std::string(group), "backendtlspolicies"}, services_type{"", "services"},
    secrets_type{"", "secrets"}, namespaces_type{"", "namespaces"};

struct route_kind {
  std::string_view kind, resource;
  [[nodiscard]] api::group_resource type() const { return {std::string(group), std::string(resource)}; }
};
inline constexpr std::array<route_kind, 5> route_kinds{{{"HTTPRoute", "httproutes"},
                                                        {"GRPCRoute", "grpcroutes"},
                                                        {"TLSRoute", "tlsroutes"},
                                                        {"TCPRoute", "tcproutes"},
                                                        {"UDPRoute", "udproutes"}}};

/// Gives the objects of a type; none if it is not installed.
using cluster_view = std::function<const api::object_table&(const api::group_resource&)>;

/// The types to follow, given which are installed: none without classes and Gateways.
[[nodiscard]] std::vector<api::group_resource>
followed_types(const std::function<bool(const api::group_resource&)>& is_installed);

/// A user's text for a message: in quotes, and of bounded length.
[[nodiscard]] std::string in_quotes(std::string_view text);

/// The hosts that both stand for, if there are any. A wildcard stands for one or more labels, the empty text for all.
[[nodiscard]] std::optional<std::string_view> common_hosts(std::string_view one, std::string_view other) noexcept;

} // namespace troupe::policies::gateway
