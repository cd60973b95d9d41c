#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <vector>

/// What a node has beside its common memory, and what of it containers get: huge pages and swap.
namespace troupe::policies::node {

/// What limits of containers depend on.
struct node_memory {
  node_memory(std::int64_t all = 0) noexcept : bytes(all) {} // NOLINT(google-explicit-constructor): most ask no more
  std::int64_t bytes = 0;
  std::int64_t swap_bytes = 0;          ///< 0: there is none
  bool limited_swap = false;            ///< swapBehavior: LimitedSwap; else no pod swaps
  std::vector<std::int64_t> page_sizes; ///< of huge pages, bytes
};

/// "2Mi", "1Gi": a size of pages as resources and volumes name it.
[[nodiscard]] std::string page_size_text(std::int64_t bytes);

/// Bytes of swap that a container may use; -1: nothing is said of it, as the node has none. Kubernetes gives some to
/// pods of the class Burstable that are not critical, by their share of the node's memory, and only where the request
/// is not the limit.
[[nodiscard]] std::int64_t swap_limit(corev1::pod pod, corev1::container container, const node_memory& node);

/// By the size as control groups name it ("2MB"): what a container asks for, and none of the other sizes.
[[nodiscard]] std::map<std::string, std::int64_t> huge_page_limits(corev1::container container,
                                                                   const node_memory& node);

/// The size of the pages of a volume with that medium: "2Mi" of HugePages-2Mi; of HugePages the one size that
/// containers of the pod ask for. Fails with a text for the user. Empty for "" and "Memory".
[[nodiscard]] error_or<std::string> page_size_of_medium(corev1::pod pod, std::string_view medium);

} // namespace troupe::policies::node
