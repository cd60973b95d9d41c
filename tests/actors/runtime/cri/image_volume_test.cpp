#include "actors/runtime/cri/image_volume.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cri {
namespace {

TEST(cri_image_volume, old_runtimes_are_told_from_new_ones) {
  runtime::container_config c;
  EXPECT_EQ(image_volume_complaint(c, "containerd", "1.6.20~ds1"), "");
  c.mounts.push_back({.container_path = "/models", .image = "models:1"});
  EXPECT_EQ(image_volume_complaint(c, "containerd", "1.6.20~ds1"),
            "containerd 1.6.20~ds1 does not support image volumes; upgrade to 2.1 or later");
  EXPECT_EQ(image_volume_complaint(c, "containerd", "v2.1.0"), "");
  EXPECT_EQ(image_volume_complaint(c, "cri-o", "1.31.2"), "");
  EXPECT_NE(image_volume_complaint(c, "cri-o", "1.30.0"), "");
}

} // namespace
} // namespace troupe::actors::cri
