#include "actors/cluster/link/reachable.hpp"
#include "policies/diagnostics/chaos/tiny_limits.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::link {
namespace {

TEST(claimed_ids_test, a_seed_shortens_the_history_but_keeps_the_latest_id) {
  int shortened = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const policies::chaos::tiny_limits limits(seed);
    claimed_ids ids("own");
    for (const auto* id : {"a", "b", "c", "d", "e"})
      EXPECT_TRUE(ids.claim(id, 1));
    EXPECT_FALSE(ids.claim("e", 2));
    shortened += ids.claim("a", 2) ? 1 : 0;
  }
  EXPECT_GT(shortened, 0);
}

TEST(link_judge, a_worker_cannot_use_the_interface_of_an_actor_that_wrote_to_it) {
  using net::link::verdict;
  const auto claims = std::make_shared<claimed_ids>("own");
  const auto offered = std::make_shared<reachable>();
  offered->allow(5);
  const auto of_worker = judge_for({3, "w", false}, claims, offered);
  const auto of_server = judge_for({2, "b", true}, claims, offered);
  net::link::frame inbound;
  inbound.to = 6;
  inbound.types = "@<>+@atom+@u32";
  EXPECT_EQ(of_worker(inbound), verdict::close);
  inbound.to_writer = true;
  EXPECT_EQ(of_worker(inbound), verdict::pass);
  for (const auto* names : {"@<>+@atom+troupe/roster", "@<>+@atom+troupe/call", "@<>+@atom+@str+@strong_actor_ptr",
                            "@<>+@atom", "@<>+@down", "@<>+@error"}) {
    inbound.types = names;
    EXPECT_EQ(of_worker(inbound), verdict::drop) << names;
    EXPECT_EQ(of_server(inbound), verdict::pass) << names;
  }
  inbound.to = 5;
  EXPECT_EQ(of_worker(inbound), verdict::pass);
  inbound.is_unrequested = true;
  EXPECT_EQ(of_worker(inbound), verdict::drop);
  EXPECT_EQ(of_server(inbound), verdict::pass);
}

} // namespace
} // namespace troupe::actors::link
