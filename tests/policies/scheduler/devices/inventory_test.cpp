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

TEST_F(inventory_test, a_rule_taints_the_devices_that_it_selects) {
  offer(slice("s", "{'name':'a'},{'name':'b'}"));
  const auto with_rule = [&](const std::string& more) {
    all.change(taint_rules_type, nullptr,
               stored("{'metadata':{'name':'t'},'spec':{'taint':{'key':'k','effect':'NoSchedule'}" + more + "}}"));
    return given({claim_for(exactly("r"))});
  };
  EXPECT_EQ(with_rule(""), "r=a");
  EXPECT_EQ(with_rule(",'deviceSelector':{'device':'a'}"), "r=b");
  EXPECT_EQ(with_rule(",'deviceSelector':{'device':'a','pool':'q'}"), "r=a");
  EXPECT_THAT(with_rule(",'deviceSelector':{'all':true}"), testing::HasSubstr("taint"));
  all.clear(taint_rules_type);
  EXPECT_EQ(given({claim_for(exactly("r"))}), "r=a");
}

TEST_F(inventory_test, the_newest_class_provides_an_extended_resource) {
  for (const auto* metadata : {"'name':'a','creationTimestamp':'2025", "'name':'b','creationTimestamp':'2026",
                               "'name':'c','creationTimestamp':'2026"})
    all.change(classes_type, nullptr,
               stored(std::string("{'spec':{'extendedResourceName':'d.io/gpu'},'metadata':{")
                          .append(metadata)
                          .append("-01-01T00:00:00Z'}}")));
  EXPECT_EQ(all.class_for("d.io/gpu"), "b");
  EXPECT_EQ(all.class_for("deviceclass.resource.kubernetes.io/a"), "a");
  EXPECT_EQ(all.class_for("deviceclass.resource.kubernetes.io/z"), "");
  EXPECT_EQ(all.class_for("d.io/other"), "");
}

} // namespace
} // namespace troupe::policies::dra
