#include "policies/cluster/join/component_move.hpp"
#include "policies/api/json.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::joining {

error_or<move_plan> plan_move(component_set moved, const std::string& from, const std::string& to,
                              const api::json::object& listing) {
  if (from == to) return failure("--from and --to name the same host");
  move_plan out;
  for (const auto& row : cluster::component_table()) {
    if (!moved.has(row.id)) continue;
    std::vector<std::string> hosts;
    for (const auto& host : api::list_at(listing, {"items"}))
      if (api::has_text(host, {"components"}, row.name)) hosts.emplace_back(api::string_at(host, {"name"}));
    const auto replicas = hosts.size();
    const bool target_has_it = std::erase(hosts, to) > 0;
    if (!from.empty()) {
      if (std::ranges::count(hosts, from) == 0) return failure(fmt::format("{} does not have {}", from, row.name));
      hosts = {from};
    } else if (hosts.size() > 1 && row.lease.empty()) {
      return failure(fmt::format("{} runs on {}; choose one with --from", row.name, fmt::join(hosts, ", ")));
    } else if (hosts.size() > 1 && !target_has_it) {
      const auto leader = std::ranges::find(hosts, api::string_at(listing, {"leaders", row.name}));
      hosts = {leader == hosts.end() ? hosts.front() : *leader};
    }
    for (const auto& host : hosts)
      out.sources[host] = out.sources[host] | component_set{row.id};
    if (!target_has_it || hosts.empty()) continue;
    out.reduction += fmt::format("{}{} already has {}, so the move reduces its replicas from {} to {}",
                                 out.reduction.empty() ? "" : "; ", to, row.name, replicas, replicas - hosts.size());
    out.needs_consent = out.needs_consent || (from.empty() && !row.lease.empty());
  }
  return out;
}

} // namespace troupe::policies::joining
