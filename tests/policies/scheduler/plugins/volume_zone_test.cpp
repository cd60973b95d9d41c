#include "policies/scheduler/plugins/plugins.hpp"
#include "tests/policies/scheduler/storage_town.hpp"

namespace troupe::policies::scheduling {
namespace {

TEST(volume_zone_test, a_volume_is_used_in_its_zones) {
  cluster all;
  all.storage.volumes.put(
      api::object::make({{"metadata", {{"name", "v"}, {"labels", {{"topology.kubernetes.io/zone", "east__north"}}}}}}));
  all.storage.claims.put(api::object::make(
      {{"metadata",
        {{"name", "c"}, {"namespace", "default"}, {"annotations", {{"pv.kubernetes.io/bind-completed", "yes"}}}}},
       {"spec", api::json::object{{"volumeName", "v"}}}}));
  auto p = storage_town::user("p", "c");
  auto in_zone = [&](const std::string& zone) {
    cycle c{*p, all, {}, {}};
    return volume_zone::make().filter(c, node({.labels = R"({"topology.kubernetes.io/zone":")" + zone + "\"}"})).ok();
  };
  EXPECT_TRUE(in_zone("east"));
  EXPECT_TRUE(in_zone("north"));
  EXPECT_FALSE(in_zone("west"));
}

} // namespace
} // namespace troupe::policies::scheduling
