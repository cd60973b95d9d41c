#include "policies/api/storage/storage.hpp"
#include "policies/controller_manager/volume/storage_protection.hpp"
#include "policies/framework/controller/condition.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

struct unused_claims_test : testing::Test {
  /// Returns the number of affected PVCs.
  std::size_t set_pod(const std::string& name, std::string_view phase,
                      std::string_view source = "'persistentVolumeClaim':{'claimName':'a-v'}") {
    const auto pod = object(fmt::format("{{'metadata':{{'name':'{0}','namespace':'n','uid':'{0}'}},'status':"
                                        "{{'phase':'{1}'}},'spec':{{'volumes':[{{'name':'v',{2}}}]}}}}",
                                        name, phase, source));
    const auto affected = index.pod_changed(users.find({"n", name}), pod);
    users.put(pod);
    return affected.size();
  }
  std::string reason() {
    w.run(index.plan_condition(w.table(volumes::claims_type), users, {"n", "a-v"}, w.now));
    return std::string(condition_reason(w.table(volumes::claims_type).find({"n", "a-v"})->status(), "Unused"));
  }
  world w;
  api::object_table users;
  unused_claims index;
};

TEST_F(unused_claims_test, a_claim_is_in_use_until_its_last_pod_finishes) {
  w.put(volumes::claims_type, document("{'metadata':{'name':'a-v','namespace':'n'}}"));
  set_pod("a", "Pending", "'ephemeral':{'volumeClaimTemplate':{}}");
  EXPECT_EQ(reason(), "NoPodsUsingPVC") << "the pod does not own the PVC";
  EXPECT_EQ(set_pod("b", "Pending"), 1U);
  EXPECT_EQ(set_pod("b", "Running"), 0U);
  set_pod("c", "Running");
  set_pod("b", "Succeeded");
  EXPECT_EQ(reason(), "PodUsingPVC");
  EXPECT_EQ(index.pod_changed(users.find({"n", "c"}), nullptr).size(), 1U);
  EXPECT_EQ(reason(), "NoPodsUsingPVC");
}

TEST_F(unused_claims_test, a_new_claim_is_not_written_during_its_binding) {
  w.put(volumes::claims_type, document("{'metadata':{'name':'a-v','namespace':'n','creationTimestamp':"
                                       "'2026-11-22T12:00:00Z'},'status':{'phase':'Pending'}}"));
  EXPECT_EQ(reason(), "");
  w.now += std::chrono::seconds(3);
  EXPECT_EQ(reason(), "NoPodsUsingPVC");
}

} // namespace
} // namespace troupe::policies::controllers
