#pragma once
#include <algorithm>
#include <map>
#include <string>
#include <string_view>

namespace troupe::policies::pipeline {

using query_map = std::map<std::string, std::string>;

/// Reads a boolean query parameter as Kubernetes does: it is true unless it is missing, "0", or "false" in any case.
[[nodiscard]] inline bool flag(const query_map& query, const std::string& name) {
  const auto found = query.find(name);
  if (found == query.end() || found->second == "0") return false;
  return !std::ranges::equal(found->second, std::string_view("false"), [](char a, char b) { return (a | 0x20) == b; });
}

} // namespace troupe::policies::pipeline
