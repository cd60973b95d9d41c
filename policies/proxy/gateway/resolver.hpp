#pragma once
#include "policies/proxy/gateway/resources.hpp"
#include "policies/proxy/interface/frontend.hpp"
#include <set>

namespace troupe::policies::gateway {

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
  // listeners.cpp
  [[nodiscard]] resolved_gateway read_gateway(const cluster_view& view, const api::object_ptr& object);
  void read_certificates(const cluster_view& view, const api::object& gateway, resolved_listener& to);
  // resolver.cpp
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
