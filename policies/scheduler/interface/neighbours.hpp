#pragma once
#include "policies/api/selector.hpp"
#include "policies/api/views/core_v1.hpp"
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::scheduling {

/// One rule of a pod about other pods: which ones, and the label of nodes whose value says how far around them it
/// counts.
struct neighbour_term {
  api::label_selector pods;
  std::vector<std::string> namespaces;                    ///< the pod's own where the rule names none
  std::optional<api::label_selector> namespaces_labelled; ///< these as well
  std::string topology_key;
  std::int64_t weight = 0; ///< of a preferred term; negative to keep apart
  std::string whom;        ///< equal texts mean the same pods
};

/// podAffinity and podAntiAffinity of a pod.
struct neighbour_rules {
  std::vector<neighbour_term> near, apart; ///< required
  std::vector<neighbour_term> preferred;
  std::string near_whom; ///< the pods that all rules about being near mean
};

/// Null where the pod has none, as most pods.
[[nodiscard]] std::shared_ptr<const neighbour_rules> read_neighbours(corev1::pod_spec spec, std::string_view ns);

/// One of `topologySpreadConstraints`: how evenly pods are spread over the values of a label of nodes.
struct spread_rule {
  std::string topology_key;
  api::label_selector pods; ///< in the namespace of the pod
  std::int64_t max_skew = 1, domains_min = 1;
  bool required = true;         ///< DoNotSchedule
  bool counts_unwanted = false; ///< nodeAffinityPolicy Ignore: also nodes where the pod's affinity does not let it go
  bool skips_tainted = false;   ///< nodeTaintsPolicy Honor: not nodes whose taints keep it away
  std::string whom;             ///< equal texts mean the same pods
};

[[nodiscard]] std::vector<spread_rule> read_spread(corev1::pod_spec spec, api::string_map labels, std::string_view ns);

} // namespace troupe::policies::scheduling
