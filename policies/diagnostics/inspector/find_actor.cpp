#include "policies/diagnostics/inspector/find_actor.hpp"
#include "policies/diagnostics/inspector/actor_names.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// Returns the IDs of the best matches on one node.
std::vector<std::uint64_t> ids_named(const node_sample& node, const std::string& name) {
  std::vector<std::uint64_t> by_label, by_role, by_kind;
  for (const auto& actor : node.actors) {
    if (actor.label == name) by_label.push_back(actor.id);
    if (std::ranges::count(actor.roles, name) > 0) by_role.push_back(actor.id);
    if (actor.name == name) by_kind.push_back(actor.id);
  }
  if (!by_label.empty()) return by_label;
  return by_role.empty() ? by_kind : by_role;
}

std::string ambiguity_error(std::string_view name, const std::vector<actor_address>& matches) {
  constexpr std::size_t listed_max = 5;
  std::vector<std::string> listed;
  for (std::size_t i = 0; i < std::min(matches.size(), listed_max); ++i)
    listed.push_back(fmt::format("{} on {}", matches[i].id, matches[i].node));
  if (matches.size() > listed_max) listed.emplace_back("...");
  return fmt::format("{} actors are named \"{}\" ({}); select one {}", matches.size(), name, text::join(listed, ", "),
                     matches.front().node == matches.back().node ? "by its ID" : "with --node");
}

} // namespace

error_or<actor_address> find_actor(const std::vector<node_sample>& nodes, std::string_view name) {
  if (name.empty()) return failure("the name of the actor is empty");
  std::vector<actor_address> matches;
  for (const auto& node : nodes) {
    if (!node.error.empty())
      return failure(fmt::format("cannot search node {}: {}{}", node.name, node.error,
                                 nodes.size() > 1 ? "; select another node with --node" : ""));
    for (const auto id : ids_named(node, current_name(name)))
      matches.push_back({node.name, id});
  }
  if (matches.empty())
    return failure(fmt::format("no actor is named \"{}\"; 'troupe inspect tree -o wide' lists all", name));
  if (matches.size() > 1) return tl::make_unexpected(ambiguity_error(name, matches));
  return matches.front();
}

} // namespace troupe::policies::inspection
