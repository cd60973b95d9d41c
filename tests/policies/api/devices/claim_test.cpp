#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

TEST(claims_of_pods, are_named_by_the_spec_or_the_status) {
  auto pod =
      written("{'spec':{'resourceClaims':[{'name':'a','resourceClaimName':'own'},"
              "{'name':'b','resourceClaimTemplateName':'t'},{'name':'c','resourceClaimTemplateName':'t'},"
              "{'name':'d','resourceClaimTemplateName':'t'}]},'status':{'resourceClaimStatuses':["
              "{'name':'a','resourceClaimName':'other'},{'name':'b','resourceClaimName':'made'},{'name':'c'}]}}");
  std::string found;
  for (auto& each : claims_of(pod))
    found.append(each.name).append("=").append(each.claim).append(" ");
  EXPECT_EQ(found, "a=own b=made d= ");
}

} // namespace
} // namespace troupe::policies::dra
