#include "policies/framework/pod_failures/failure_log.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pod_failures {

TEST(failure_buffer, a_flood_displaces_neither_other_kinds_nor_other_pods) {
  constexpr std::size_t limit = 64 << 10;
  failure_buffer buffer(limit);
  buffer.add("quiet", {failure_kind::lookup, "db"}, {});
  buffer.add("0", {failure_kind::request, "list pods"}, {});
  for (int i = 0; i < 100; ++i)
    buffer.add("0", {failure_kind::lookup, std::to_string(i)}, {});
  EXPECT_EQ(buffer.of("0").size(), failure_buffer::per_kind_max + 1);
  EXPECT_TRUE(buffer.find("0", failure_kind::request, "list pods"));
  for (int i = 0; i < 2000; ++i) {
    buffer.add(std::to_string(i % 50), {failure_kind::lookup, std::to_string(i), std::string(250, 'x')},
               moment(std::chrono::seconds(i)));
    ASSERT_LE(buffer.bytes(), limit);
  }
  EXPECT_GT(buffer.bytes(), limit / 2);
  EXPECT_TRUE(buffer.find("quiet", failure_kind::lookup, "db"));
  buffer.erase("1");
  buffer.expire(moment(2 * failure_buffer::retention));
  EXPECT_EQ(buffer.bytes(), 0U);
}

TEST(failure_buffer, a_burst_counts_once) {
  failure_buffer buffer(4096);
  for (const int time : {900, 950, 1100, 5000, 5001})
    buffer.add("pod", {failure_kind::lookup, "db"}, moment(std::chrono::milliseconds(time)));
  ASSERT_EQ(buffer.of("pod").size(), 1U);
  EXPECT_EQ(buffer.of("pod")[0].count, 2U);
}

} // namespace troupe::policies::pod_failures
