#include "policies/cluster/awaited.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::cluster {

namespace {

std::string described(const seen_peer& p) {
  if (p.error.find(p.address) != std::string::npos) return fmt::format("{} ({})", p.name, p.error);
  return p.error.empty() ? fmt::format("{} ({})", p.name, p.address)
                         : fmt::format("{} ({}: {})", p.name, p.address, p.error);
}

std::string majority(std::uint64_t self, const std::vector<std::uint64_t>& voters,
                     const std::vector<seen_peer>& peers) {
  std::vector<std::string> missing;
  for (auto id : voters) {
    if (id == self) continue;
    auto at = std::find_if(peers.begin(), peers.end(), [id](auto& p) { return p.id == id; });
    if (at == peers.end())
      missing.push_back(fmt::format("node {}", id));
    else if (!at->up)
      missing.push_back(described(*at));
  }
  auto here = voters.size() - missing.size(), needed = voters.size() / 2 + 1;
  if (here >= needed) return {};
  return fmt::format("a majority of the control plane: {} of {} voters {} reachable, {} {} needed; missing: {}", here,
                     voters.size(), here == 1 ? "is" : "are", needed, needed == 1 ? "is" : "are",
                     fmt::join(missing, ", "));
}

} // namespace

std::string awaited_nodes(std::uint64_t self, const std::vector<std::uint64_t>& voters,
                          const std::vector<seen_peer>& peers) {
  if (!voters.empty()) return majority(self, voters, peers);
  std::vector<std::string> missing;
  for (auto& p : peers) {
    if (!p.control_plane) continue;
    if (p.up) return {};
    missing.push_back(described(p));
  }
  if (missing.empty()) return "a control-plane node, but none is known";
  return fmt::format("at least one control-plane node; missing: {}", fmt::join(missing, ", "));
}

} // namespace troupe::policies::cluster
