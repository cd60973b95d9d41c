#include "policies/apiserver/pipeline/write.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

using namespace std::chrono_literals;

TEST(conflict_retry, a_request_can_only_shorten_the_timeout) {
  EXPECT_EQ(retry_timeout("2s"), 2s);
  for (const auto* option : {"", "0s", "-1s", "1h"})
    EXPECT_EQ(retry_timeout(option), 34s) << option;
}

TEST(conflict_retry, later_retries_wait_for_a_bounded_time) {
  EXPECT_EQ(conflict_backoff(8, 8, 31'999), 0us);
  EXPECT_EQ(conflict_backoff(9, 8, 31'999), 2ms);
  EXPECT_EQ(conflict_backoff(1000, 8, 31'999), 32ms);
  EXPECT_EQ(conflict_backoff(1000, 8, 32'000), 1us);
}

} // namespace
} // namespace troupe::policies::pipeline
