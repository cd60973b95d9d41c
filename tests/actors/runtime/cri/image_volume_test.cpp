#include "actors/runtime/cri/messages.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cri {
namespace {

TEST(cri_image_volume, old_runtimes_are_told_from_new_ones) {
  runtime::container_config c;
  EXPECT_TRUE(check_image_volumes(c, "containerd", "1.6.20~ds1"));
  c.mounts.push_back({.container_path = "/models", .image = "models:1"});
  const auto too_old = check_image_volumes(c, "containerd", "1.6.20~ds1");
  ASSERT_FALSE(too_old);
  EXPECT_EQ(too_old.error().message(), "containerd 1.6.20~ds1 does not support image volumes; upgrade to 2.1 or later");
  EXPECT_TRUE(check_image_volumes(c, "containerd", "v2.1.0"));
  EXPECT_TRUE(check_image_volumes(c, "cri-o", "1.31.2"));
  EXPECT_FALSE(check_image_volumes(c, "cri-o", "1.30.0"));
}

} // namespace
} // namespace troupe::actors::cri
