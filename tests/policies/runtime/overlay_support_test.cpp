#include "policies/runtime/overlay_support.hpp"
#include <cerrno>
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(overlay_support, a_full_disk_or_a_missing_module_does_not_disqualify_a_file_system) {
  EXPECT_TRUE(is_fault_of_file_system({overlay_step::mount, EINVAL}));
  EXPECT_TRUE(is_fault_of_file_system({overlay_step::replace_directory, EIO}));
  EXPECT_FALSE(is_fault_of_file_system({overlay_step::prepare, EINVAL}));
  for (const auto step : {overlay_step::prepare, overlay_step::mount, overlay_step::replace_directory})
    for (const int number : {ENOSPC, EDQUOT, EROFS, ENODEV, EPERM})
      EXPECT_FALSE(is_fault_of_file_system({step, number})) << describe({step, number});
}

} // namespace
} // namespace troupe::policies::oci
