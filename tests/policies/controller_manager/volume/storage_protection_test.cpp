#include "policies/controller_manager/volume/storage_protection.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

const api::group_resource claim_type{"", "persistentvolumeclaims"}, volume_type{"", "persistentvolumes"},
    pod_resource{"", "pods"};

TEST(storage_protection, holds_a_claim_while_a_pod_uses_it) {
  world w;
  const api::object_key key{"n", "data"};
  auto next = [&] { return plan_claim_protection(w.table(claim_type), w.table(pod_resource), key); };
  EXPECT_TRUE(next().idle());
  // One from before the finalizer was there gets it.
  w.put(claim_type, document("{'metadata':{'name':'data','namespace':'n'}}"));
  w.run(next());
  EXPECT_TRUE(next().idle());
  w.put(pod_resource, document("{'metadata':{'name':'a','namespace':'n'},'spec':{'nodeName':'x','volumes':[{'name':'v',"
                               "'persistentVolumeClaim':{'claimName':'data'}}]}}"));
  w.remove(claim_type, key);
  EXPECT_TRUE(next().idle());
  ASSERT_TRUE(w.table(claim_type).find(key));
  w.remove(pod_resource, {"n", "a"});
  w.run(next());
  EXPECT_FALSE(w.table(claim_type).find(key));
}

TEST(storage_protection, holds_a_volume_while_it_is_bound) {
  world w;
  const api::object_key key{"", "disk"};
  auto next = [&] { return plan_volume_protection(w.table(volume_type), key); };
  w.put(volume_type, document("{'metadata':{'name':'disk','finalizers':['kubernetes.io/pv-protection']},"
                              "'status':{'phase':'Bound'}}"));
  w.remove(volume_type, key);
  EXPECT_TRUE(next().idle());
  w.edit(volume_type, key, [](json::object& body) { api::set_at(body, {"status", "phase"}, json::value("Released")); });
  w.run(next());
  EXPECT_FALSE(w.table(volume_type).find(key));
}

TEST(storage_protection, finds_the_claims_of_a_pod) {
  auto pod = object("{'metadata':{'name':'a','namespace':'n'},'spec':{'volumes':[{'name':'v','persistentVolumeClaim':"
                    "{'claimName':'data'}},{'name':'w','ephemeral':{'volumeClaimTemplate':{'spec':{}}}}]}}");
  EXPECT_EQ(claims_of(*pod), (std::vector<api::object_key>{{"n", "data"}, {"n", "a-w"}}));
}

} // namespace

} // namespace troupe::policies::controllers
