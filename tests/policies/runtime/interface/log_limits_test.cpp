#include "policies/runtime/interface/log_limits.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(log_limits, annotations_carry_the_limits_unless_the_size_is_zero) {
  std::map<std::string, std::string> annotations;
  EXPECT_FALSE(log_limits_of(annotations));
  annotate_log_limits(annotations, {1024, 5});
  EXPECT_EQ(log_limits_of(annotations).value().file_bytes, 1024U);
  EXPECT_EQ(log_limits_of(annotations).value().files, 5U);
  annotate_log_limits(annotations, {UINT64_MAX, 1000});
  EXPECT_LT(log_limits_of(annotations).value().file_bytes, INT64_MAX / 1000U);
  annotate_log_limits(annotations, {0, 5});
  EXPECT_FALSE(log_limits_of(annotations));
}

} // namespace
} // namespace troupe::policies::oci
