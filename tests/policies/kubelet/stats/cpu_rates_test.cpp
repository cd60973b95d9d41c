#include "policies/kubelet/stats/cpu_rates.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

constexpr std::int64_t second = 1'000'000;
constexpr std::uint64_t core = 1'000'000'000; ///< nanoseconds of CPU time in a second

TEST(cpu_rates, two_readings_make_a_rate) {
  cpu_rates r;
  r.add("a", 100 * second, 5 * core);
  EXPECT_FALSE(r.of("a")) << "one reading is no rate";
  r.add("a", 115 * second, 5 * core + 15 * core / 4);
  ASSERT_TRUE(r.of("a"));
  EXPECT_EQ(r.of("a").value().nano_cores, core / 4);
  EXPECT_EQ(r.of("a").value().window_us, 15 * second);
}

TEST(cpu_rates, a_new_container_is_measured_from_its_start) {
  cpu_rates r;
  r.add("a", 101 * second, core / 2, 100 * second);
  EXPECT_FALSE(r.of("a")) << "its first second is its start, not its load";
  r.add("a", 104 * second, 2 * core, 100 * second);
  ASSERT_TRUE(r.of("a"));
  EXPECT_EQ(r.of("a").value().nano_cores, core / 2);
  r.add("old", 104 * second, core, 10 * second);
  EXPECT_FALSE(r.of("old")) << "an average over a whole life is not the load of now";
}

TEST(cpu_rates, questions_in_quick_succession_keep_the_window_long) {
  cpu_rates r;
  for (int i = 0; i <= 40; ++i)
    r.add("a", (100 + i) * second, std::uint64_t(i < 25 ? 0 : i - 25) * core);
  ASSERT_TRUE(r.of("a"));
  EXPECT_EQ(r.of("a").value().window_us, 10 * second);
  EXPECT_EQ(r.of("a").value().nano_cores, core);
}

TEST(cpu_rates, a_counter_that_falls_begins_anew) {
  cpu_rates r;
  r.add("a", 100 * second, 50 * core);
  r.add("a", 120 * second, core);
  EXPECT_FALSE(r.of("a"));
  r.add("a", 140 * second, 21 * core);
  EXPECT_EQ(r.of("a").value().nano_cores, core);
}

TEST(cpu_rates, what_is_not_seen_any_more_is_forgotten) {
  cpu_rates r;
  r.add("a", 100 * second, core);
  r.add("b", 300 * second, core);
  r.forget_before(200 * second);
  EXPECT_EQ(r.size(), 1u);
}

} // namespace
} // namespace troupe::policies::metrics
