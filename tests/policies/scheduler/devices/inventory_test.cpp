#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

using inventory_test = with_devices;

TEST_F(inventory_test, only_the_newest_generation_counts_and_only_when_it_is_whole) {
  const std::string here = "'nodeName':'n1'", second = "'name':'p','generation':2,'resourceSliceCount':2";
  offer(slice("old", "{'name':'a'}"));
  offer(slice("new-1", "{'name':'b'}", here, second));
  EXPECT_THAT(given({claim_for(exactly("r"))}), testing::HasSubstr("incomplete"));
  auto twice = slice("new-2", "{'name':'b'}", here, second);
  offer(twice);
  EXPECT_THAT(given({claim_for(exactly("r"))}), testing::HasSubstr("invalid"));
  all.change(slices_type, twice, slice("new-2", "{'name':'c'}", here, second));
  EXPECT_EQ(given({claim_for(exactly("r", ",'allocationMode':'All'"))}), "r=b r=c");
}

TEST_F(inventory_test, a_device_is_taken_while_a_claim_has_it_or_is_about_to) {
  offer(slice("s", "{'name':'a'},{'name':'b'}"));
  auto first = holder_of("first", "a");
  all.change(claims_type, nullptr, holder_of("admin", "a", ",'adminAccess':true"));
  EXPECT_EQ(given({claim_for(exactly("r"))}), "r=a");
  all.assume(first->key(), allocation_of(*first));
  EXPECT_EQ(given({claim_for(exactly("r"))}), "r=b");
  all.change(claims_type, nullptr, first);
  all.withdraw(first->key());
  EXPECT_EQ(given({claim_for(exactly("r"))}), "r=b");
  EXPECT_FALSE(all.is_contested(*first));
  all.change(claims_type, nullptr, holder_of("second", "a"));
  EXPECT_TRUE(all.is_contested(*first));
  all.change(claims_type, first, nullptr);
  all.change(claims_type, holder_of("second", "a"), claim_for("", "", "second"));
  EXPECT_EQ(given({claim_for(exactly("r"))}), "r=a");
}

} // namespace
} // namespace troupe::policies::dra
