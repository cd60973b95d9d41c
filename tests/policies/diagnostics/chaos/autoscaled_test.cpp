#include "policies/diagnostics/chaos/autoscaled.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

api::json::object sized(std::string_view name, std::int64_t replicas, std::string_view by_hand = "4") {
  return {{"metadata", {{"name", name}, {"annotations", {{autoscaled::by_hand, by_hand}}}}},
          {"spec", {{"replicas", replicas}}}};
}

std::string resized(std::string_view name, std::int64_t was, std::int64_t is) {
  return autoscaled::changed(sized(name, was), sized(name, is));
}

TEST(autoscaled, sizes_follow_the_load) {
  EXPECT_EQ(resized("above-0", 2, 4), "");
  EXPECT_EQ(resized("below-0", 6, 2), "");
  EXPECT_EQ(resized("within-0", 4, 4), "");
  EXPECT_EQ(resized("above-0", 4, 3),
            "the autoscaler of above-0 scaled it from 4 to 3, though its load is above the target");
  EXPECT_NE(resized("below-0", 4, 5), "");
  EXPECT_NE(resized("within-0", 4, 5), "");
  EXPECT_NE(resized("above-0", 4, 7), "") << "more than the autoscaler may have";
  EXPECT_EQ(resized("web-0", 4, 1), "") << "it has none";
}

TEST(autoscaled, sizes_out_of_bounds_come_back_to_them) {
  EXPECT_EQ(resized("within-0", 8, 6), "");
  EXPECT_EQ(resized("above-0", 1, 2), "");
  EXPECT_NE(resized("below-0", 8, 5), "");
}

TEST(autoscaled, people_may_do_anything) {
  EXPECT_EQ(autoscaled::changed(sized("above-0", 6, "6"), sized("above-0", 1, "1")), "");
}

TEST(autoscaled, a_repeated_manual_patch_is_not_blamed_on_the_autoscaler) {
  const auto before = sized("within-0", 6, "8 (12)");
  auto after = sized("within-0", 8, "8 (12)");
  EXPECT_EQ(autoscaled::changed(before, after), "");
  EXPECT_NE(autoscaled::changed(before, sized("within-0", 5, "8 (12)")), "");
  after["metadata"].as_object()["managedFields"] = api::json::parse(R"([{"subresource":"scale"}])");
  EXPECT_NE(autoscaled::changed(before, after), "");
}

TEST(autoscaled, at_rest_the_load_decides) {
  EXPECT_EQ(autoscaled::size_at_rest(autoscaled::load::above, 3), 6);
  EXPECT_EQ(autoscaled::size_at_rest(autoscaled::load::below, 3), 2);
  EXPECT_EQ(autoscaled::size_at_rest(autoscaled::load::within, 3), 3);
  EXPECT_EQ(autoscaled::size_at_rest(autoscaled::load::within, 8), 6);
}

} // namespace
} // namespace troupe::policies::chaos
