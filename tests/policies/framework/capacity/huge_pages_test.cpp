#include "policies/framework/capacity/huge_pages.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::capacity {
namespace {

TEST(huge_pages, apply_only_to_large_anonymous_mappings) {
  const std::vector<heap_region> expected{{0x7f0010000000, 0x4000000}};
  EXPECT_EQ(heap_regions("7f0000000000-7f0000800000 rw-p 00000000 00:00 0 \n"
                         "7f0010000000-7f0014000000 rw-p 00000000 00:00 0 \n"
                         "7f0020000000-7f0024000000 ---p 00000000 00:00 0 \n"
                         "7f0030000000-7f0034000000 rw-p 00000000 fe:00 12     /data\n"
                         "7f0040000000-7f0044000000 rw-p 00000000 00:00 0      [stack]\n"
                         "7f0050000000-7f00"),
            expected);
}

TEST(huge_pages, need_a_large_dense_heap_far_below_the_budget) {
  const auto wanted = [](std::uint64_t mapped, std::uint64_t used, std::uint64_t budget) {
    const std::vector<heap_region> regions{{0, mapped << 20}};
    return wants_huge_pages(regions, used << 20, budget << 20);
  };
  EXPECT_TRUE(wanted(1000, 800, 2000));
  EXPECT_FALSE(wanted(500, 400, 8000));
  EXPECT_FALSE(wanted(2000, 800, 8000));
  EXPECT_FALSE(wanted(1000, 800, 1900));
  EXPECT_FALSE(wanted(600, 1000, 1900));
}

} // namespace
} // namespace troupe::policies::capacity
