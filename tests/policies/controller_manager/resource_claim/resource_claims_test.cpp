#include "policies/api/devices/claim.hpp"
#include "policies/controller_manager/resource_claim/resource_claims.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

struct resource_claims_test : testing::Test, world {
  const api::group_resource pods{"", "pods"};
  resource_claims_view view() { return {table(pods), table(dra::claims_type), table(dra::templates_type)}; }
  void settle() {
    for (int round = 0; round < 5; ++round) {
      for (auto& key : keys(pods))
        run(plan_pod_resource_claims(view(), key));
      for (auto& key : keys(dra::claims_type))
        run(plan_resource_claim(view(), key));
    }
  }
  void add_pod(const std::string& name, const std::string& source) {
    put(pods, document("{'metadata':{'name':'" + name + "','namespace':'n','uid':'" + name +
                       "'},'spec':{'nodeName':'a','resourceClaims':[{'name':'gpu'," + source + "}]}}"));
  }
  void finish(const std::string& name) {
    edit(pods, {"n", name}, [](json::object& body) { api::set_at(body, {"status", "phase"}, "Succeeded"); });
  }
  api::object_ptr only_claim() {
    return table(dra::claims_type).size() == 1 ? *table(dra::claims_type).begin() : nullptr;
  }
};

TEST_F(resource_claims_test, a_claim_from_a_template_lives_as_long_as_its_pod_runs) {
  add_pod("p", "'resourceClaimTemplateName':'t'");
  settle();
  EXPECT_EQ(events.at(0),
            "Warning FailedResourceClaimCreation PodResourceClaim gpu: resource claim template \"t\": not found");
  put(dra::templates_type, document("{'metadata':{'name':'t','namespace':'n'},'spec':{'metadata':{'labels':{'a':'b'}},"
                                    "'spec':{'devices':{'requests':[{'name':'r'}]}}}}"));
  settle();
  auto claim = only_claim();
  ASSERT_TRUE(claim);
  EXPECT_TRUE(claim->name().starts_with("p-gpu-"));
  EXPECT_EQ(api::string_at(claim->labels(), {"a"}), "b");
  EXPECT_EQ(dra::claims_of(table(pods).find({"n", "p"})->body()).at(0).claim, claim->name());
  finish("p");
  settle();
  EXPECT_TRUE(table(dra::claims_type).empty());
}

TEST_F(resource_claims_test, a_shared_claim_is_deallocated_with_its_last_pod_and_may_go_then) {
  put(dra::claims_type,
      document("{'metadata':{'name':'c','namespace':'n','finalizers':['resource.kubernetes.io/delete-protection']},"
               "'status':{'allocation':{'devices':{}}}}"));
  add_pod("p", "'resourceClaimName':'c'");
  add_pod("q", "'resourceClaimName':'c'");
  settle();
  EXPECT_EQ(dra::users_of(*only_claim()).size(), 2u) << "they came to their node without the scheduler";
  remove(dra::claims_type, {"n", "c"});
  remove(pods, {"n", "p"});
  EXPECT_EQ(steps_of(plan_resource_claim(view(), {"n", "c"})),
            "confirm gone pods/p; update resourceclaims.resource.k8s.io/c status");
  settle();
  ASSERT_TRUE(only_claim() && dra::allocation_of(*only_claim()));
  finish("q");
  run(plan_resource_claim(view(), {"n", "c"}));
  EXPECT_FALSE(dra::allocation_of(*only_claim()));
  settle();
  EXPECT_FALSE(only_claim());
}

} // namespace
} // namespace troupe::policies::controllers
