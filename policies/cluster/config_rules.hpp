#pragma once
#include "policies/framework/listeners.hpp"
#include <chrono>
#include <optional>

/// The rules for settings that are valid one by one, but with which a node does not start or does not work.
namespace troupe::policies::cluster {

struct config_error {
  std::string message{};
  bool involves_default = false; ///< A setting that the cluster stores can replace that default.
  bool operator==(const config_error&) const = default;
};

struct ingress_port {
  std::uint16_t number = 0; ///< 0 if the node does not open it
  bool is_default = false;
};

struct checked_config {
  std::vector<planned_listener> listeners{};
  ingress_port ingress_http{}, ingress_https{};
  std::chrono::nanoseconds node_monitor_grace{}, shutdown_grace{}, critical_shutdown_grace{};
  std::int64_t image_gc_high = 0;
  std::optional<std::int64_t> image_gc_low{}; ///< Unset for the default, which follows a smaller high threshold
};

[[nodiscard]] std::vector<config_error> violated_rules(const checked_config& config);

} // namespace troupe::policies::cluster
