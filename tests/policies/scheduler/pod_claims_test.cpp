#include "policies/scheduler/pod_claims.hpp"
#include "tests/policies/scheduler/storage_town.hpp"

namespace troupe::policies::scheduling {
namespace {

using pod_claims_test = storage_town;

TEST_F(pod_claims_test, say_why_no_node_will_do) {
  add_claim("immediate", "soon");
  struct refusal_case {
    std::string claim, why;
  };
  for (auto& c : {refusal_case{"none", "persistentvolumeclaim \"none\" not found"},
                  refusal_case{"immediate", "pod has unbound immediate PersistentVolumeClaims"}})
    EXPECT_EQ(place(user("p", c.claim)), "0/3 nodes are available: " + c.why + ".");
  auto own = pod("p", R"({"volumes":[{"name":"v","ephemeral":{"volumeClaimTemplate":{}}}]})");
  EXPECT_EQ(place(own), "0/3 nodes are available: waiting for ephemeral volume controller to create the "
                        "persistentvolumeclaim \"p-v\".");
}

} // namespace
} // namespace troupe::policies::scheduling
