#include "policies/controller_manager/volume/persistent_claim.hpp"
#include "tests/policies/controller_manager/storage_world.hpp"

namespace troupe::policies::controllers {

namespace {

void ask_for_more(storage_world& w) {
  w.edit(claims_type, {"n", "c"},
         [](json::object& body) { api::set_at(body, {"spec", "resources", "requests", "storage"}, "2Gi"); });
}

TEST(claim_growth, reaches_the_node_and_then_the_claim) {
  storage_world w;
  w.claim("c", "1Gi", ",'storageClassName':'local'");
  w.choose_node("c", "n1");
  w.settle();
  ask_for_more(w);
  w.lost_nodes = {"n1"};
  auto status = [&] { return w.table(claims_type).find({"n", "c"})->status(); };
  w.run(plan_persistent_claim(w.view(), {"n", "c"}, w.now));
  EXPECT_EQ(api::string_at(status(), {"capacity", "storage"}), "1Gi");
  EXPECT_EQ(api::string_at(status(), {"allocatedResourceStatuses", "storage"}), "ControllerResizeInProgress");
  EXPECT_TRUE(w.told("VolumeResizeFailed"));
  w.lost_nodes.clear();
  w.settle();
  EXPECT_EQ(w.directories["n1/" + w.provisioned("c")], std::int64_t{2} << 30);
  EXPECT_EQ(api::string_at(status(), {"capacity", "storage"}), "2Gi");
  EXPECT_FALSE(api::find(status(), {"allocatedResourceStatuses"}));
}

TEST(claim_growth, of_volumes_of_others_is_left_to_them) {
  storage_world w;
  w.volume("v", "1Gi", ",'storageClassName':'local'");
  w.settle();
  w.claim("c", "1Gi", ",'storageClassName':'local','volumeName':'v'");
  w.settle();
  ask_for_more(w);
  w.settle();
  EXPECT_TRUE(w.told("Normal ExternalExpanding waiting for an external controller to expand this PVC"));
  EXPECT_EQ(api::string_at(w.table(claims_type).find({"n", "c"})->status(), {"capacity", "storage"}), "1Gi");
}

} // namespace

} // namespace troupe::policies::controllers
