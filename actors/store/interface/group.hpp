#pragma once
#include "actors/store/interface/messages.hpp"
#include "policies/store/interface/repair.hpp"

namespace troupe::actors::store {

[[nodiscard]] inline std::vector<policies::cluster::group_member> group_members_of(const store_status& status) {
  std::vector<policies::cluster::group_member> out;
  out.reserve(status.members.size());
  for (const auto& member : status.members)
    out.push_back({member.id, member.voter, member.match, member.alive});
  return out;
}

/// Returns the Raft ID of a node's member, which differs from the node's ID after a repair.
[[nodiscard]] inline std::uint64_t member_on(const store_status& status, std::uint64_t node) {
  return policies::cluster::newest_member(group_members_of(status), node);
}

} // namespace troupe::actors::store
