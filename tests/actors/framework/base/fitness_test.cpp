#include "actors/framework/base/fitness.hpp"
#include <gtest/gtest.h>

namespace troupe::actors {

TEST(host_fitness_test, an_impairment_lasts_while_any_flag_is_set) {
  const auto fitness = std::make_shared<host_fitness>();
  int changes = 0;
  const auto subscription = fitness->changes().subscribe([&changes] { ++changes; });
  {
    impairment_flag first(fitness, impairment::disk_full), second(fitness, impairment::disk_full);
    first.set(true);
    first.set(true);
    EXPECT_EQ(changes, 1);
    second.set(true);
    first.set(false);
    EXPECT_EQ(fitness->cause(), "the disk is full");
    EXPECT_FALSE(fitness->steps_aside()) << "no other server can take over";
  }
  EXPECT_FALSE(fitness->is_impaired());
}

} // namespace troupe::actors
