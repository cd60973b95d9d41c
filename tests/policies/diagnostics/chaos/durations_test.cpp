#include "policies/diagnostics/chaos/scenario.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

TEST(read_duration, takes_units_one_after_another) {
  EXPECT_EQ(read_duration("250ms"), 250u);
  EXPECT_EQ(read_duration("1h2m3s"), 3'723'000u);
  EXPECT_EQ(read_duration("1d1.5s"), 86'401'500u);
  EXPECT_EQ(read_signed_duration("-1.5s"), -1'500);
  for (auto bad : {"", "5", "s", "-1s", "5 s", "99999999999999999999s", "200h"})
    EXPECT_FALSE(read_duration(bad)) << bad;
}

TEST(read_share, takes_whole_percents) {
  EXPECT_EQ(read_share("1%"), 1u);
  EXPECT_EQ(read_share("100%"), 100u);
  for (auto* bad : {"", "%", "0%", "101%", "5", "-5%", "5%%", "1.5%"})
    EXPECT_FALSE(read_share(bad)) << bad;
}

TEST(duration_text, is_read_back) {
  EXPECT_EQ(duration_text(90'000), "1m30s");
  for (std::uint64_t ms : {0u, 1u, 999u, 1'000u, 1'500u, 60'000u, 3'600'000u, 3'661'000u})
    EXPECT_EQ(read_duration(duration_text(ms)), ms) << duration_text(ms);
}

} // namespace
} // namespace troupe::policies::chaos
