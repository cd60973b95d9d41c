#include "policies/api/storage/storage.hpp"
#include "policies/controller_manager/volume/ephemeral_claims.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

const api::group_resource pod_type{"", "pods"};

TEST(ephemeral_claims, belong_to_their_pod) {
  world w;
  w.put(pod_type, document("{'metadata':{'name':'p','namespace':'n','uid':'u'},'spec':{'volumes':[{'name':'scratch',"
                           "'ephemeral':{'volumeClaimTemplate':{'metadata':{'labels':{'a':'b'}},'spec':{"
                           "'accessModes':['ReadWriteOnce']}}}}]}}"));
  auto next = [&] { return plan_ephemeral_claims(w.table(pod_type), w.table(volumes::claims_type), {"n", "p"}); };
  w.run(next());
  auto claim = w.table(volumes::claims_type).find({"n", "p-scratch"});
  ASSERT_TRUE(claim);
  EXPECT_EQ(api::string_at(*claim->controller_owner(), {"uid"}), "u");
  EXPECT_EQ(api::string_at(claim->labels(), {"a"}), "b");
  EXPECT_TRUE(next().idle());
  // Somebody else's claim of that name is not taken.
  w.edit(volumes::claims_type, {"n", "p-scratch"},
         [](json::object& body) { api::erase_at(body, {"metadata", "ownerReferences"}); });
  w.run(next());
  EXPECT_EQ(w.events, (std::vector<std::string>{"Warning FailedBinding ephemeral volume scratch: PVC n/p-scratch was "
                                                "not created for pod n/p (pod is not owner)"}));
}

} // namespace

} // namespace troupe::policies::controllers
