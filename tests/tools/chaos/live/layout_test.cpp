#include "tools/chaos/live/layout.hpp"
#include <algorithm>
#include <gmock/gmock.h>
#include <set>

namespace troupe::tools::chaos::live {
namespace {

TEST(live_layout, gives_every_host_an_address_of_its_own) {
  std::set<std::string> all;
  for (std::uint64_t n = 0; n <= 600; ++n)
    all.insert(address_of(n));
  EXPECT_EQ(all.size(), 601);
  EXPECT_EQ(address_of(1), "10.77.0.11");
}

TEST(live_layout, makes_nothing_outside_of_the_runs_namespaces) {
  auto all = bridge_commands("abc");
  for (auto& part : {plug_commands("abc", 3), unplug_commands("abc", 3)})
    all.insert(all.end(), part.begin(), part.end());
  for (auto& command : all) {
    auto own = std::any_of(command.begin(), command.end(),
                           [](auto& word) { return word.starts_with("troupe-chaos-abc-"); });
    EXPECT_TRUE(own) << ::testing::PrintToString(command);
  }
}

TEST(live_layout, a_host_keeps_its_addresses_when_it_boots_again) {
  EXPECT_EQ(plug_commands("abc", 2), plug_commands("abc", 2));
  EXPECT_NE(plug_commands("abc", 2)[1], plug_commands("abc", 258)[1]);
}

} // namespace
} // namespace troupe::tools::chaos::live
