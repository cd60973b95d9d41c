#pragma once
#include "policies/api/views/core_v1.hpp"
#include <map>
#include <string_view>

namespace troupe::policies::metrics {

/// The name of the Kubernetes volume plugin for a volume, as metrics show it. The result refers to static storage.
[[nodiscard]] std::string_view volume_plugin_of(corev1::volume volume);

/// The volumes that the pods of a node need and have, by plugin.
struct volume_counts {
  struct count {
    double desired = 0, mounted = 0;
  };
  void add(corev1::pod pod);
  std::map<std::string_view, count> by_plugin;
};

} // namespace troupe::policies::metrics
