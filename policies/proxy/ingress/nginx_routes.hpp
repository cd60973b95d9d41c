#pragma once
#include "policies/api/views/networking_v1.hpp"
#include "policies/proxy/ingress/nginx_settings.hpp"

namespace troupe::policies::ingress {

/// Applies ingress-nginx annotations to routes, including those that affect all Ingresses of a host.
class nginx_routes {
public:
  /// Call it for all Ingresses, the oldest first, before the other functions.
  void add(const api::object& served, const decoder& decode);

  /// Returns null for an Ingress without such annotations.
  [[nodiscard]] nginx_settings* settings_of(const api::object_key& ingress);
  [[nodiscard]] bool has_host(const std::string& host) const { return hosts_.contains(host); }
  [[nodiscard]] http_routes::match match_of(const api::object_key& ingress, const std::string& host,
                                            networkingv1::http_ingress_path path);
  /// Returns the backend for a route, without endpoints. Returns nothing if the route needs no options.
  [[nodiscard]] std::optional<http_routes::backend> backend_for(const api::object_key& ingress,
                                                                const http_routes::match& route);
  /// Whether `backend_for` has disabled routes, because they would get too many rules of other Ingresses.
  [[nodiscard]] bool exceeds_host_rule_limit(const api::object_key& ingress) const;

  static constexpr std::size_t inherited_rules_max = 1000;

private:
  struct host_settings {
    std::string first_namespace;            ///< of its oldest Ingress
    std::set<std::string> regex_namespaces; ///< where its paths are regular expressions
    std::optional<api::object_key> client_auth_from;
    std::set<std::string> client_auth_namespaces;
    std::map<std::string, std::set<api::object_key>> rules_from; ///< by namespace, the Ingresses with `host_rules`
  };
  void add_host(const api::object_key& ingress, const std::string& host, networkingv1::ingress_rule rule);
  /// Returns false if the route must be disabled.
  bool apply_client_auth(const api::object_key& ingress, const std::string& host, http_routes::route_options& to);
  /// Returns false if the route must be disabled.
  bool apply_host_rules(const api::object_key& ingress, const std::string& host, http_routes::route_options& to);

  std::map<api::object_key, std::size_t> inherited_rules_; ///< by Ingress, for all its routes
  std::map<api::object_key, nginx_settings> settings_;
  std::map<std::string, host_settings> hosts_;
  std::set<std::string> tls_hosts_;
};

} // namespace troupe::policies::ingress
