#include "policies/cluster/awaited.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

seen_peer peer(std::uint64_t id, bool up, std::string error = {}) {
  return {id,
          std::string(1, static_cast<char>('a' + id - 1)),
          "10.0.0." + std::to_string(id) + ":6440",
          true,
          up,
          std::move(error)};
}

TEST(awaited, the_first_of_three_names_both_others) {
  EXPECT_EQ(awaited_nodes(1, {1, 2, 3}, {peer(2, false), peer(3, false, "Connection refused")}),
            "a majority of the control plane: 1 of 3 voters is reachable, 2 are needed; missing: b (10.0.0.2:6440), "
            "c (10.0.0.3:6440: Connection refused)");
}

TEST(awaited, an_address_is_said_once) {
  EXPECT_NE(awaited_nodes(3, {}, {peer(1, false, "connect to 10.0.0.1:6440: Connection refused")})
                .find("missing: a (connect to 10.0.0.1:6440: Connection refused)"),
            std::string::npos);
}

TEST(awaited, with_a_majority_it_waits_for_nobody) {
  EXPECT_EQ(awaited_nodes(1, {1}, {}), "");
  EXPECT_EQ(awaited_nodes(1, {1, 2, 3}, {peer(2, true), peer(3, false)}), "");
  EXPECT_EQ(awaited_nodes(4, {1, 2, 3}, {peer(1, true), peer(2, true), peer(3, false)}), "") << "one that has no vote";
}

TEST(awaited, one_that_has_no_vote_does_not_count) {
  EXPECT_NE(
      awaited_nodes(4, {1, 2, 3}, {peer(1, true), peer(2, false), peer(3, false)}).find("1 of 3 voters is reachable"),
      std::string::npos);
}

TEST(awaited, a_voter_that_no_list_of_nodes_has_is_named_by_its_id) {
  EXPECT_NE(awaited_nodes(1, {1, 9}, {}).find("missing: node 9"), std::string::npos);
}

TEST(awaited, a_worker_waits_for_any_control_plane_node) {
  auto other_worker = peer(5, true);
  other_worker.control_plane = false;
  EXPECT_EQ(awaited_nodes(4, {}, {peer(1, true), peer(2, false), other_worker}), "");
  EXPECT_EQ(awaited_nodes(4, {}, {peer(1, false, "Connection refused"), other_worker}),
            "at least one control-plane node; missing: a (10.0.0.1:6440: Connection refused)");
  EXPECT_NE(awaited_nodes(4, {}, {}), "");
}

} // namespace
} // namespace troupe::policies::cluster
