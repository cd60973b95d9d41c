#pragma once
#include "policies/diagnostics/doctor/finding.hpp"
#include <chrono>

/// The pod traffic check. Each node runs an echo pod, and then a pod that sends packets to all echo pods. Both run
/// tools/doctor/probe.c from a ConfigMap, so any image works and none has to be pulled.
namespace troupe::policies::doctor {

struct probe_options {
  std::string architecture; ///< Of the probe binary
  std::string image;        ///< If empty, each node uses the smallest image that it has.
  std::chrono::seconds timeout{60};
};

/// A node's part in the check.
struct node_probe {
  std::string node, image{};
  std::string skipped{}, fix{}, detail{}; ///< Set if the node cannot take part.
  std::string echo_address{};
  std::string output{}; ///< The log of the sending pod
};

[[nodiscard]] std::vector<node_probe> plan_probes(const api::json::array& nodes, const probe_options& options);

[[nodiscard]] api::json::object probe_config_map(std::string_view binary);
/// Returns an echo pod if there are no `targets`, and otherwise a pod that sends packets to those addresses.
[[nodiscard]] api::json::object probe_pod(const std::string& name, const node_probe& probe,
                                          const std::vector<std::string>& targets, const probe_options& options);

struct pod_problem {
  bool is_final = false; ///< Waiting longer will not help.
  std::string text;
};
/// Explains why a probe pod has not reached the expected phase.
[[nodiscard]] pod_problem probe_pod_problem(const api::json::object& pod);

/// The targets of each sending pod must be the `echo_address` values that are set, in order.
[[nodiscard]] findings check_pod_traffic(const std::vector<node_probe>& probes);

} // namespace troupe::policies::doctor
