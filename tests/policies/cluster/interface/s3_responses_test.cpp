#include "policies/cluster/interface/s3_responses.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(s3_responses_test, a_content_range_decides_whatever_the_status) {
  for (const int status : {200, 206})
    EXPECT_EQ(locate_s3_body({10, 5, {}, status, "bytes 10-14/100", 5}), (s3_extent{10, 15, 100}));
  EXPECT_EQ(locate_s3_body({10, 5, {}, 206, "bytes 8-20/*"}), (s3_extent{8, 21}));
}

TEST(s3_responses_test, a_head_that_contradicts_the_request_is_rejected) {
  for (const auto* range : {"bytes 11-15/100", "bytes 0-4/100", "bytes 10-15/100", "bytes 10-14/99", "bytes 10-9/100",
                            "bytes 10-18446744073709551615/*", "10-14"})
    EXPECT_EQ(locate_s3_body({10, 5, 100, 206, range, 5}), std::nullopt) << range;
  EXPECT_EQ(locate_s3_body({0, 0, 100, 200, "", 50}), std::nullopt);
}

TEST(s3_responses_test, the_size_explains_a_response_without_a_content_range) {
  EXPECT_EQ(locate_s3_body({10, 5, {}, 200, "", 5}), std::nullopt);
  EXPECT_EQ(locate_s3_body({10, 5, 100, 200, "", 5}), (s3_extent{10, 15, 100}));
  EXPECT_EQ(locate_s3_body({10, 5, 100, 200, "", 100}), (s3_extent{0, 100, 100}));
  EXPECT_EQ(locate_s3_body({10, 5, 12, 206, "", 2}), (s3_extent{10, 12, 12}));
}

TEST(s3_responses_test, a_listing_must_reach_its_end) {
  EXPECT_TRUE(is_complete_s3_listing("<ListBucketResult></ListBucketResult>\n"));
  EXPECT_TRUE(is_complete_s3_listing("<?xml?><ListBucketResult xmlns=\"x\"/>"));
  EXPECT_FALSE(is_complete_s3_listing("<ListBucketResult><Prefix/>"));
  EXPECT_FALSE(is_complete_s3_listing(""));
}

TEST(s3_responses_test, a_wrong_setting_fails_quickly_only_before_the_first_success) {
  constexpr std::chrono::minutes period{4};
  EXPECT_FALSE(s3_retry_delay({.last = s3_failure::unexpected, .count = 1}, period, 0));
  EXPECT_FALSE(s3_retry_delay({.last = s3_failure::unreachable, .count = 3}, period, 0));
  for (const auto kind : {s3_failure::unexpected, s3_failure::unreachable})
    EXPECT_EQ(s3_retry_delay({.last = kind, .count = 20, .has_succeeded = true}, period, 0), std::chrono::seconds(8));
}

TEST(s3_responses_test, a_delay_follows_retry_after_within_the_period) {
  using std::chrono::seconds;
  constexpr seconds period{100};
  EXPECT_EQ(s3_retry_delay({s3_failure::temporary, 1, {}, seconds(20)}, period, 0), seconds(20));
  EXPECT_EQ(s3_retry_delay({s3_failure::temporary, 1, {}, seconds(9999)}, period, 0), seconds(30));
  EXPECT_FALSE(s3_retry_delay({s3_failure::temporary, 3, period, seconds(20)}, period, 0));
}

} // namespace
} // namespace troupe::policies::cluster
