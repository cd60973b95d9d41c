#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// Parses the comma-separated lists that configure a node, in the kubelet's formats.
namespace troupe::policies::node {

/// The items of a comma-separated list, without surrounding spaces. Empty items are dropped.
[[nodiscard]] std::vector<std::string> list_items(std::string_view list);

/// "KEY=VALUE,...". The labels that every kubelet sets, such as kubernetes.io/hostname, are rejected.
[[nodiscard]] error_or<std::map<std::string, std::string>> parse_node_labels(std::string_view list);

/// "KEY[=VALUE]:EFFECT,...", sorted.
[[nodiscard]] error_or<std::vector<std::string>> parse_node_taints(std::string_view list);

struct reserved_resources {
  std::int64_t milli_cpu = 0, memory_bytes = 0, storage_bytes = 0;
  bool operator==(const reserved_resources&) const = default;
};
/// "cpu=500m,memory=1Gi,ephemeral-storage=5Gi". Amounts of the same resource add up.
[[nodiscard]] error_or<reserved_resources> parse_reserved(std::string_view list);

} // namespace troupe::policies::node
