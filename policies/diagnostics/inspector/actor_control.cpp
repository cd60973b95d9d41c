#include "policies/diagnostics/inspector/actor_control.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

error_or<> check_pausable(std::uint64_t id, std::string_view kind) {
  constexpr std::string_view essential_kinds[] = {"inspector", "supervisor",      "links", "directory",  "gateway",
                                                  "store",     "store_transport", "log",   "log_writer", "shards"};
  if (std::ranges::count(essential_kinds, kind) == 0) return {};
  return troupe::failure(
      fmt::format("actor {} is a {}: it is needed to resume actors, so it cannot be paused", id, kind));
}

error_or<> check_pause_duration(std::chrono::seconds duration) {
  constexpr std::chrono::seconds longest{600};
  if (duration.count() >= 1 && duration <= longest) return {};
  return troupe::failure(fmt::format("a pause must last 1 to {} seconds", longest.count()));
}

std::set<std::uint64_t> actors_matching(const std::vector<actor_sample>& actors, std::string_view name) {
  std::set<std::uint64_t> out;
  for (const auto& actor : actors)
    if (actor.name == name || actor.label == name || std::ranges::count(actor.roles, name) > 0) out.insert(actor.id);
  return out;
}

} // namespace troupe::policies::inspection
