#pragma once
#include "policies/api/object.hpp"
#include <cstdint>
#include <string_view>
#include <vector>

/// In which order the pods of a machine end that goes down, and how long they get (the kubelet's graceful shutdown).
namespace troupe::policies::node {

inline constexpr std::string_view shutdown_reason = "Terminated";
inline constexpr std::string_view shutdown_message = "Pod was terminated in response to imminent node shutdown.";
/// Of a pod that comes while the machine goes down.
inline constexpr std::string_view too_late_reason = "NodeShutdown";
inline constexpr std::string_view too_late_message = "Pod was rejected as the node is shutting down.";

/// Seconds for pods of at least this priority.
struct shutdown_grace {
  std::int64_t priority = 0, seconds = 0;
};
/// `seconds` for all pods together, the last `critical` of them for those that others need.
[[nodiscard]] std::vector<shutdown_grace> shutdown_graces(std::int64_t seconds, std::int64_t critical);

struct shutdown_group {
  std::int64_t seconds = 0;
  std::vector<api::object_ptr> pods; ///< at least one
};
/// One after the other. `graces` is in ascending order.
[[nodiscard]] std::vector<shutdown_group> shutdown_groups(const std::vector<shutdown_grace>& graces,
                                                          const std::vector<api::object_ptr>& pods);

} // namespace troupe::policies::node
