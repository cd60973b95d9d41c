#pragma once
#include "policies/api/json.hpp"
#include "policies/api/object_table.hpp"
#include "policies/proxy/interface/routing_table.hpp"
#include <array>
#include <functional>
#include <optional>
#include <set>

namespace troupe::policies::gateway {

namespace json = api::json;
using api::list_at;

// The Gateway API. Its definitions are the user's, so no default and no rule of them is taken for granted.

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

/// Why a condition does not hold; it does if the reason is empty.
struct objection {
  std::string reason, message;
  explicit operator bool() const noexcept { return !reason.empty(); }
  /// The first one stays.
  void raise(std::string_view why, std::string text);
};

/// Views and pointers in these lead into the objects that the resolution holds.
struct resolved_listener {
  const json::value* spec = nullptr;
  std::string_view name, hostname;
  std::int64_t port = 0;
  http_routes::protocol speaks = http_routes::protocol::http;
  std::vector<std::string_view> kinds; ///< of the routes that it takes
  objection refused, conflict, unresolved;
  bool overlaps = false;                     ///< with the hostname of another HTTPS listener of its port
  bool lacks_certificate = false;            ///< so that it cannot be served
  std::vector<api::object_ptr> certificates; ///< Secrets
  /// The hosts of the routes that it serves, by their place in `resolution::routes`.
  std::map<std::size_t, std::set<std::string_view>> routes;
};

struct resolved_gateway {
  api::object_ptr object;
  api::object_ptr service; ///< that brings traffic to the proxies; null while there is none
  bool name_taken = false; ///< by a Service that is not this Gateway's
  objection refused;
  std::vector<resolved_listener> listeners;
};

struct resolved_route {
  api::object_ptr object;
  route_kind kind;
  /// `spec.rules`, where each of `backendRefs` has its `namespace`, and `resolved` says whether it may be used.
  json::array rules;
  objection unresolved;
  std::string complaint; ///< about the first rule that cannot be served
  bool has_valid_rule = false;
  std::vector<std::pair<json::object, objection>> parents; ///< references to our Gateways, and why they refuse it
};

struct resolution {
  std::vector<api::object_ptr> classes; ///< ours
  std::map<api::object_key, resolved_gateway> gateways;
  std::vector<api::object_ptr> abandoned; ///< our Services of Gateways that have gone over to another class
  std::vector<resolved_route> routes;     ///< all of the cluster, the oldest first
};

/// Why a server could not use the Secret's certificate and key; empty if it could.
using secret_check = std::function<std::string(const api::object& secret)>;

/// Finds out which routes belong to which listeners, and what their references lead to.
class resolver {
public:
  explicit resolver(secret_check check) : check_(std::move(check)) {}
  [[nodiscard]] resolution resolve(const cluster_view& view);
  /// Whether a change of this object may change the last resolution.
  [[nodiscard]] bool depends_on(const api::group_resource& type, const api::object& object) const;

private:
  [[nodiscard]] resolved_gateway read_gateway(const cluster_view& view, const api::object_ptr& object);
  void read_certificates(const cluster_view& view, const api::object& gateway, resolved_listener& to);
  void read_rules(const cluster_view& view, resolved_route& route);
  [[nodiscard]] objection judge_backend(const cluster_view& view, const resolved_route& route, const json::value& ref);
  [[nodiscard]] static bool is_granted(const cluster_view& view, std::string_view from_kind, std::string_view from_ns,
                                       std::string_view to_kind, const api::object_key& to);

  struct verdict {
    api::object_ptr secret;
    std::string complaint;
  };
  secret_check check_;
  std::map<api::object_key, verdict> secrets_, secrets_before_; ///< that were looked for: to read a key takes long
  std::set<api::object_key> services_;
};

} // namespace troupe::policies::gateway
