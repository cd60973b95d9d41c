#include "policies/cluster/slow_links.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {
constexpr std::uint64_t light_traffic_bytes = 64 << 10;
constexpr int slow_link_score = 4, remembered_link_rounds = 3;
/// This exceeds the score, so that a host whose links recover one after the other does not blame the last peer.
constexpr int proven_fast_rounds = slow_link_score + 2;
} // namespace

bool slow_links::record(const node_identity& peer, bool is_slow, std::uint64_t bytes) {
  auto& entry = links_[peer.id];
  const bool is_new = is_slow && !entry.is_slow;
  entry.peer = peer;
  has_probed_server_ = has_probed_server_ || peer.control_plane;
  entry.rounds_since_probe = 0;
  entry.score = std::clamp(entry.score + (is_slow ? 1 : -1), 0, slow_link_score);
  entry.fast_rounds = is_slow ? 0 : std::min(entry.fast_rounds + 1, proven_fast_rounds);
  entry.is_slow = entry.score == slow_link_score || (entry.is_slow && entry.score > 0);
  entry.is_busy = entry.score > 0 && (entry.is_busy || bytes >= light_traffic_bytes);
  return is_new;
}

bool slow_links::impairs_host(std::uint64_t bytes_in_round) const {
  // The links to the servers prove that the delay lasts, so a worker that connects later needs only one slow probe.
  const auto confirms_delay = [](const auto& each) {
    return each.second.is_slow || (!each.second.peer.control_plane && each.second.fast_rounds == 0);
  };
  return bytes_in_round < light_traffic_bytes &&
         std::ranges::count_if(
             links_, [](const auto& each) { return each.second.peer.control_plane; }) > 1 &&
         std::ranges::all_of(links_, confirms_delay);
}

std::map<std::string, std::string> slow_links::end_round(const node_identity& self) {
  std::erase_if(links_, [](const auto& each) { return each.second.rounds_since_probe >= remembered_link_rounds; });
  // A growing delay closes links, which does not move the fault to the last peer.
  const bool are_all_slow = links_.size() > (was_own_fault_ ? 0U : 1U) &&
                            std::ranges::all_of(links_, [](const auto& each) { return each.second.is_slow; });
  const bool is_own_fault = are_all_slow || impairs_host(0);
  was_own_fault_ = is_own_fault;
  const bool has_fast_link = std::ranges::any_of(links_, [](const auto& each) {
    return each.second.rounds_since_probe == 0 && each.second.fast_rounds == proven_fast_rounds;
  });
  const auto cause = [&self](const std::string& other) {
    return fmt::format("round trips between {} and {} take more than {} ms", self.name, other, slow_round_trip.count());
  };
  std::map<std::string, std::string> out;
  if (is_own_fault) out.emplace("nodes/" + self.name, cause("all of its peers"));
  for (auto& [id, entry] : links_) {
    ++entry.rounds_since_probe;
    // An idle link that is fast does not show which end lacks the bandwidth for a busy one.
    const bool is_saturated = entry.is_busy && entry.peer.control_plane && !is_own_fault;
    entry.is_peer_at_fault =
        entry.is_slow && !is_own_fault && !is_saturated && (entry.is_peer_at_fault || has_fast_link);
    // A worker leaves its only link to the server, which usually has others to compare it with.
    const bool is_undecided =
        entry.is_slow && !is_own_fault && (links_.size() == 1 || is_saturated) && self.control_plane;
    const auto& name = entry.peer.name;
    if (entry.is_peer_at_fault || (is_undecided && !has_probed_server_))
      out.emplace("nodes/" + name, cause(name));
    else if (is_undecided)
      out.emplace(fmt::format("links/{},{}", std::min(self.name, name), std::max(self.name, name)), cause(name));
  }
  return out;
}

} // namespace troupe::policies::cluster
