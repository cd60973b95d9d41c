#pragma once
#include "policies/api/typed_document.hpp"
#include <string>
#include <vector>

namespace troupe::policies::inspection {

/// The kubelet's page with a `cpu_load`.
inline constexpr std::string_view cpu_load_path = "/cpu-load";

struct throttled_container {
  std::string pod{};        ///< Such as "pods/default/web"
  std::string detail{};     ///< Names the container and its limit. It quotes the pod's spec.
  std::int64_t percent = 0; ///< Of recent scheduling periods

  static void fields(auto& self, auto field) {
    field("object", self.pod);
    field("detail", self.detail);
    field("percent", self.percent);
  }
};

/// The pods of one node that lack CPU time, and the one that uses the most.
struct cpu_load {
  std::vector<throttled_container> throttled{}; ///< Most throttled first
  std::uint64_t omitted = 0;
  std::string busiest_pod{};
  std::uint64_t busiest_milli_cores = 0;

  static void fields(auto& self, auto field) {
    field("throttled", self.throttled);
    field("omittedThrottled", self.omitted);
    field("busiestPod", self.busiest_pod);
    field("busiestPodMilliCores", self.busiest_milli_cores);
  }
};

} // namespace troupe::policies::inspection
