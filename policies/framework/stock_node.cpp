#include "policies/framework/stock_node.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

bool is_troupe_node(std::string_view name, const api::object* node, std::span<const node_record> members) {
  if (node && node->labels().contains("troupe.dev/hollow")) return true;
  return std::ranges::any_of(members,
                             [&](const node_record& member) { return !member.removed && member.name == name; });
}

} // namespace troupe::policies::cluster
