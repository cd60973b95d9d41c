#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

using testing::HasSubstr;

struct allocator_test : with_devices {
  allocator_test() {
    offer(slice("s", "{'name':'a','attributes':{'bus':{'int':1}}},{'name':'b','attributes':{'bus':{'int':2}}},"
                     "{'name':'c','attributes':{'d.io/bus':{'int':2}}}"));
  }
  const std::string on_first_bus = selecting("device.attributes[`d.io`].bus == 1");
};

TEST_F(allocator_test, gives_free_devices_of_the_node) {
  offer(slice("far", "{'name':'x'}", "'nodeName':'n2'", "'name':'q','generation':1,'resourceSliceCount':1"));
  all.change(claims_type, nullptr, holder_of("other", "a"));
  EXPECT_EQ(given({claim_for(exactly("r", ",'count':2"))}), "r=b r=c");
  EXPECT_EQ(given({claim_for(exactly("r", ",'count':3"))}),
            "claim c, request r: a matching device of class any is in use");
  EXPECT_EQ(given({claim_for(exactly("r", selecting("false")))}), "claim c, request r: no device of class any matches");
}

TEST_F(allocator_test, an_earlier_request_gives_way_to_a_later_one) {
  EXPECT_EQ(given({claim_for(exactly("r")), claim_for(exactly("s", on_first_bus), "", "second")}), "r=b s=a");
  EXPECT_THAT(given({claim_for(exactly("r", ",'count':3") + "," + exactly("s"))}), HasSubstr("request s: too few"));
}

TEST_F(allocator_test, all_means_every_one_that_matches_and_at_least_one) {
  const std::string every = ",'allocationMode':'All'";
  EXPECT_EQ(given({claim_for(exactly("r", every))}), "r=a r=b r=c");
  EXPECT_THAT(given({claim_for(exactly("r", every + selecting("false")))}), HasSubstr("no device"));
  all.change(claims_type, nullptr, holder_of("other", "b"));
  EXPECT_THAT(given({claim_for(exactly("r", every))}), HasSubstr("is in use"));
  EXPECT_EQ(given({claim_for(exactly("r", every + ",'adminAccess':true"))}), "r=a r=b r=c");
  offer(slice("half", "{'name':'x'}", "'nodeName':'n1'", "'name':'q','generation':1,'resourceSliceCount':2"));
  EXPECT_THAT(given({claim_for(exactly("r", every + ",'adminAccess':true"))}), HasSubstr("incomplete"));
}

TEST_F(allocator_test, the_first_alternative_that_can_be_met_is_taken) {
  EXPECT_EQ(given({claim_for("{'name':'r','firstAvailable':[{'name':'many','deviceClassName':'any','count':4},"
                             "{'name':'two','deviceClassName':'any','count':2},"
                             "{'name':'one','deviceClassName':'any'}]}")}),
            "r/two=a r/two=b");
}

TEST_F(allocator_test, constraints_hold_among_the_requests_that_they_name) {
  auto two = exactly("r") + "," + exactly("s");
  EXPECT_EQ(given({claim_for(two, ",'constraints':[{'matchAttribute':'d.io/bus'}]")}), "r=b s=c");
  EXPECT_EQ(given({claim_for(two, ",'constraints':[{'matchAttribute':'d.io/bus','requests':['r']}]")}), "r=a s=b");
  EXPECT_THAT(given({claim_for(two, ",'constraints':[{'matchAttribute':'e.io/bus'}]")}), HasSubstr("constraints"));
  EXPECT_THAT(given({claim_for(exactly("r", ",'count':3"), ",'constraints':[{'distinctAttribute':'d.io/bus'}]")}),
              HasSubstr("constraints"));
}

TEST_F(allocator_test, an_error_of_a_selector_is_told) {
  EXPECT_EQ(given({claim_for(exactly("r", selecting("device.attributes[`d.io`].colour == 1")))}),
            "claim c, request r: CEL runtime error: no such key: colour");
}

TEST_F(allocator_test, a_hopeless_search_ends) {
  std::string devices = "{'name':'d'}", requests = exactly("r");
  for (int i = 0; i < 20; ++i)
    devices += ",{'name':'d" + std::to_string(i) + "'}";
  for (int i = 0; i < 30; ++i)
    requests += "," + exactly("r" + std::to_string(i));
  offer(slice("many", devices, "'allNodes':true", "'name':'q','generation':1,'resourceSliceCount':1"));
  EXPECT_EQ(given({claim_for(requests)}), "the search for devices took too long and was stopped");
  EXPECT_LT(spent, search_work_max + 1000);
}

TEST_F(allocator_test, list_attributes_are_sets) {
  offer(slice("s", "{'name':'a','attributes':{'bus':{'ints':[1,2]}}},{'name':'b','attributes':{'bus':{'ints':[2,3]}}},"
                   "{'name':'c','attributes':{'bus':{'ints':[3,1]}}},{'name':'d','attributes':{'bus':{'int':3}}}"));
  EXPECT_EQ(given({claim_for(exactly("r", ",'count':3"), ",'constraints':[{'matchAttribute':'d.io/bus'}]")}),
            "r=b r=c r=d");
  EXPECT_EQ(given({claim_for(exactly("r", ",'count':2"), ",'constraints':[{'distinctAttribute':'d.io/bus'}]")}),
            "r=a r=d");
  EXPECT_EQ(given({claim_for(exactly("r", ",'count':3" + selecting("device.attributes[`d.io`].bus.includes(3)")))}),
            "r=b r=c r=d");
  offer(slice("s", "{'name':'a','attributes':{'v':{'versions':['1.0.0','2.1.0']}}}"));
  EXPECT_EQ(given({claim_for(exactly("r", selecting("device.attributes[`d.io`].v.includes(semver(`2.1.0`))")))}),
            "r=a");
}

} // namespace
} // namespace troupe::policies::dra
