#include "policies/runtime/log_rotation.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

using names = std::vector<std::string>;
using sizes = std::vector<log_file_size>;

TEST(log_rotation, rotated_files_are_listed_once_and_oldest_first) {
  EXPECT_EQ(rotated_files({"0.log", "0.log.20", "1.log", "1.log.21.000000001", "1.log.21.gz", "1.log.22", "1.log.22.gz",
                           "1.log.23.gz.tmp", "1.log.tmp"},
                          "1.log"),
            (names{"1.log.21.gz", "1.log.21.000000001", "1.log.22"}));
}

TEST(log_rotation, a_new_name_sorts_last_whatever_the_clock_says) {
  const auto time = "2026-11-22T16:02:28Z";
  EXPECT_EQ(rotated_name({"0.log"}, "0.log", time), "0.log.20261122-160228");
  EXPECT_EQ(rotated_name({"0.log.20261122-160228"}, "0.log", time), "0.log.20261122-160228.000000001");
  EXPECT_EQ(rotated_name({"0.log.20300101-000000.000000009"}, "1.log", time), "1.log.20300101-000000.000000010");
}

TEST(log_rotation, the_oldest_lines_of_all_runs_are_removed_first) {
  const auto plan = [](const sizes& files, log_limits limits = {10, 3}) {
    return plan_log_cleanup(files, "1.log", limits);
  };
  EXPECT_EQ(plan({{"1.log", 9}, {"1.log.21", 10}, {"1.log.22", 10}}), sizes{});
  EXPECT_EQ(plan({{"1.log.21", 1}, {"1.log.22", 1}, {"1.log.23", 1}}), (sizes{{"1.log.21", 0}}));
  EXPECT_EQ(plan({{"1.log.21", 10}, {"1.log.22", 500}}), (sizes{{"1.log.22", 20}, {"1.log.21", 0}}));
  EXPECT_EQ(plan({{"0.log", 4}, {"0.log.21", 10}, {"1.log.22", 10}}), (sizes{{"0.log.21", 6}}));
  EXPECT_EQ(plan({{"1.log.21.gz", 10}, {"1.log.22", 15}}), (sizes{{"1.log.21.gz", 0}}));
  EXPECT_EQ(plan({{"0.log", 99}, {"1.log.21", 10}}), sizes{}) << "the newest rotated file stays";
  EXPECT_EQ(plan({{"1.log.21", 500}, {"1.log.22", 500}}, {0, 2}), (sizes{{"1.log.21", 0}}));
}

} // namespace
} // namespace troupe::policies::oci
