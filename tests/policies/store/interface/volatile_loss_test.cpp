#include "policies/store/interface/volatile_loss.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::cluster {
namespace {

TEST(volatile_loss, names_the_lost_types_and_the_effect_of_each) {
  using testing::HasSubstr;
  auto map = with_volatile_shard({});
  map.types["events"].shard = 1;
  EXPECT_FALSE(volatile_loss(map, 1, "store/1")) << "the shard is new";
  map = with_group(map, 1, {.losses = 1});
  const auto events = volatile_loss(map, 1, "store/1").value();
  EXPECT_THAT(events.cause, HasSubstr("lost all events when"));
  EXPECT_THAT(events.fix, HasSubstr("Nothing needs to be restored"));
  map.types["configmaps"].shard = map.types["leases.coordination.k8s.io"].shard = 1;
  const auto more = volatile_loss(map, 1, "store/1").value();
  EXPECT_THAT(more.cause, testing::AllOf(HasSubstr("; configmaps return only if"), HasSubstr("two leaders")));
  EXPECT_THAT(more.fix, HasSubstr("Recreate"));
}

TEST(volatile_loss, a_shard_without_types_loses_nothing) {
  auto map = with_group(with_volatile_shard({}), 1, {.losses = 1});
  map.types["events"].shard = 0;
  EXPECT_FALSE(volatile_loss(map, 1, "store/1"));
  EXPECT_FALSE(volatile_loss(map, 0, "store/0"));
}

} // namespace
} // namespace troupe::policies::cluster
