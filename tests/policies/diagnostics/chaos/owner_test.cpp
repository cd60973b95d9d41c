#include "policies/diagnostics/chaos/owner.hpp"
#include <algorithm>
#include <gtest/gtest.h>
#include <set>

namespace troupe::policies::chaos {
namespace {

TEST(owner, gives_every_command_and_loses_no_majority) {
  std::set<owner_act> seen;
  for (std::uint64_t seed = 0; seed < 2'000; ++seed) {
    chance c(seed);
    owner_view view;
    view.at_rest = c.percent(70);
    const auto count = c.between(1, 5);
    for (std::uint64_t id = 1; id <= count; ++id)
      view.masters.push_back({id, c.percent(20), c.percent(70), id == 1});
    auto command = next_command(view, c);
    seen.insert(command.what);
    auto at = std::find_if(view.masters.begin(), view.masters.end(), [&](auto& m) { return m.id == command.node; });
    EXPECT_EQ(at != view.masters.end(), command.what == owner_act::remove || command.what == owner_act::lose);
    if (command.what == owner_act::join) {
      EXPECT_LT(view.masters.size(), view.most);
    }
    if (command.what != owner_act::lose) continue;
    EXPECT_TRUE(view.at_rest);
    EXPECT_FALSE(at->lost);
    if (!at->votes) continue;
    at->lost = true;
    auto voters = std::count_if(view.masters.begin(), view.masters.end(), [](auto& m) { return m.votes; });
    auto alive = std::count_if(view.masters.begin(), view.masters.end(), [](auto& m) { return m.votes && !m.lost; });
    EXPECT_GT(2 * alive, voters);
  }
  EXPECT_EQ(seen.size(), 5U);
}

} // namespace
} // namespace troupe::policies::chaos
