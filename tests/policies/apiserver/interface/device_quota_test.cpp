#include "policies/api/devices/claim.hpp"
#include "policies/apiserver/interface/resource_quota.hpp"
#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

TEST(device_quota, only_the_pods_own_claim_is_not_charged_again) {
  const auto pod = stored(R"({'metadata':{'name':'p','namespace':'n','uid':'u'},
    'spec':{'containers':[{'name':'c','resources':{'requests':{'d.io/gpu':'2'}}}]}})");
  const auto find = [&](const api::group_resource& type, const api::object_key&) {
    return type == classes_type ? stored("{'metadata':{'name':'any'},'spec':{'extendedResourceName':'d.io/gpu'}}")
                                : pod;
  };
  auto claim = make_extended_claim(*pod, {{"d.io/gpu", "any"}}).claim->body();
  const auto charged = [&](const std::string& name) {
    auto usage = admission::usage_of(claims_type, claim, {});
    admission::add_extended_usage(usage, claim, find, {});
    return usage[name].value();
  };
  EXPECT_EQ(charged("requests.d.io/gpu"), 0);
  EXPECT_EQ(charged("requests.deviceclass.resource.kubernetes.io/any"), 2);
  api::set_at(claim, {"metadata", "name"}, "copy");
  EXPECT_EQ(charged("requests.d.io/gpu"), 2);
}

} // namespace
} // namespace troupe::policies::dra
