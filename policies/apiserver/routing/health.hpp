#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::routing {

struct server_health {
  bool store_connected = false;
  bool roles_loaded = false;
  bool objects_loaded = false;   ///< The resource types, webhooks, caches and initial namespaces.
  std::string_view impairment{}; ///< Why clients should use another API server, if they should
};

struct health_check {
  std::string_view name;
  bool passed = true;
  std::string_view cause{}; ///< Unauthenticated clients can read it.
};

inline constexpr std::string_view health_endpoints[] = {"healthz", "livez", "readyz"};

/// Returns the element of `health_endpoints` that serves a path such as "/readyz/ping", or an empty string.
[[nodiscard]] std::string_view health_endpoint_of(std::string_view path);

/// Liveness does not depend on the store, because a restart of the API server cannot repair it.
[[nodiscard]] std::vector<health_check> health_checks(std::string_view endpoint, const server_health& state);

struct health_response {
  int code = 200;
  std::string text;
  std::vector<health_check> ran{};
};

/// Runs the check that `path` names, or all checks of its endpoint except the `excluded` ones.
[[nodiscard]] health_response check_health(std::string_view path, const server_health& state, bool verbose,
                                           std::span<const std::string> excluded);

} // namespace troupe::policies::routing
