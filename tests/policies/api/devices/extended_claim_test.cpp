#include "policies/api/devices/claim.hpp"
#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

TEST(extended_claim_requests, init_containers_reuse_the_devices_of_later_containers) {
  auto pod = written(R"({'metadata':{'name':'p','uid':'12345678-9'},'spec':{'initContainers':[
    {'name':'a','resources':{'requests':{'d.io/gpu':'4'}}},
    {'name':'b','resources':{'requests':{'d.io/gpu':'1'}},'restartPolicy':'Always'},
    {'name':'c','resources':{'requests':{'d.io/gpu':'5'}}}],'containers':[
    {'name':'d','resources':{'requests':{'cpu':'1','d.io/gpu':'2'}}},{'name':'e'}]}})");
  const auto made = make_extended_claim(pod, {{"d.io/gpu", "any"}});
  EXPECT_EQ(made.claim->name(), "p-extended-resources-12345678");
  std::map<std::string_view, std::int64_t> counts;
  for (const auto request : resourcev1::resource_claim(*made.claim).spec().devices().requests())
    counts[request.name()] = request.exactly().count();
  const std::string_view sidecar = "container-1-request-0", extra = "container-2-request-0",
                         app = "container-3-request-1";
  EXPECT_EQ(counts, (decltype(counts){{sidecar, 1}, {extra, 3}, {app, 2}}));

  api::set_at(pod, {"status", "extendedResourceClaimStatus"},
              json::object{{"requestMappings", made.mappings}, {"resourceClaimName", made.claim->name()}});
  const auto used = [&](std::string_view name) {
    return requests_used_by(pod, json::object{{"name", name}}, claims_of(pod).at(0));
  };
  EXPECT_THAT(used("a"), testing::ElementsAre(sidecar, app, extra));
  EXPECT_THAT(used("c"), testing::ElementsAre(app, extra));
  EXPECT_THAT(used("d"), testing::ElementsAre(app));
  EXPECT_TRUE(used("e").empty());
  EXPECT_TRUE(is_provided_by_claim(pod, "d.io/gpu"));
  EXPECT_FALSE(is_provided_by_claim(pod, "cpu"));
}

} // namespace
} // namespace troupe::policies::dra
