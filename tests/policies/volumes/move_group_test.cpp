#include "policies/volumes/move_group.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {

TEST(volume_move_passes, end_when_they_are_short_or_stop_shrinking) {
  using std::chrono::seconds;
  EXPECT_TRUE(needs_another_pass({seconds(60), seconds(10)}));
  EXPECT_FALSE(needs_another_pass({seconds(60), seconds(10), seconds(9)}));
  EXPECT_FALSE(needs_another_pass({seconds(60), seconds(0)}));
}

} // namespace troupe::policies::cluster
