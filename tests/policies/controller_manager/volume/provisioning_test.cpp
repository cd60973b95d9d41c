#include "policies/controller_manager/volume/persistent_volume.hpp"
#include "tests/policies/controller_manager/storage_world.hpp"

namespace troupe::policies::controllers {

namespace {

TEST(local_provisioner, makes_a_directory_on_the_chosen_node_and_removes_it) {
  storage_world w;
  w.claim("c", "1Gi", ",'storageClassName':'local'");
  w.settle();
  EXPECT_TRUE(w.directories.empty());
  w.choose_node("c", "n1");
  w.settle();
  auto name = w.provisioned("c");
  EXPECT_EQ(w.of_claim("c"), "Bound " + name);
  EXPECT_EQ(w.phase(name), "Bound");
  EXPECT_EQ(w.directories, (std::map<std::string, std::int64_t>{{"n1/" + name, 1 << 30}}));
  EXPECT_TRUE(w.told("Normal ProvisioningSucceeded Successfully provisioned volume " + name));
  w.remove(claims_type, {"n", "c"});
  w.settle();
  EXPECT_TRUE(w.directories.empty());
  EXPECT_EQ(w.phase(name), "none");
}

TEST(local_provisioner, creates_no_empty_directory_for_an_imported_volume) {
  storage_world w;
  w.put(volumes_type, document("{'metadata':{'name':'v','annotations':{'local.troupe.dev/imported-version':'1'}},"
                               "'spec':{'csi':{'driver':'local.troupe.dev','volumeHandle':'v'}}}"));
  w.settle();
  EXPECT_TRUE(w.directories.empty());
  EXPECT_EQ(w.phase("v"), "Available");
}

/// Whatever step fails, and however often everybody begins anew: one directory, and none afterwards.
TEST(local_provisioner, goes_on_after_a_node_was_away) {
  storage_world w;
  w.claim("c", "1Gi", ",'storageClassName':'local'");
  w.choose_node("c", "n1");
  w.lost_nodes = {"n1"};
  auto once = [&] {
    for (auto& key : w.keys(claims_type))
      w.run(plan_persistent_claim(w.view(), key, w.now));
    for (auto& key : w.keys(volumes_type))
      w.run(plan_persistent_volume(w.view(), key));
  };
  for (int i = 0; i < 5; ++i)
    once();
  EXPECT_TRUE(w.told("Warning ProvisioningFailed failed to provision volume with StorageClass \"local\": node n1"));
  EXPECT_EQ(w.keys(volumes_type).size(), 1U);
  w.lost_nodes.clear();
  w.settle();
  EXPECT_EQ(w.directories.size(), 1U);
  w.lost_nodes = {"n1"};
  w.remove(claims_type, {"n", "c"});
  for (int i = 0; i < 5; ++i)
    once();
  EXPECT_EQ(w.phase(w.keys(volumes_type).front().name), "Failed");
  EXPECT_EQ(w.directories.size(), 1U);
  w.lost_nodes.clear();
  w.settle();
  EXPECT_TRUE(w.directories.empty());
  EXPECT_TRUE(w.keys(volumes_type).empty());
}

TEST(local_provisioner, warns_about_a_misspelled_parameter) {
  storage_world w;
  w.put(classes_type, document("{'metadata':{'name':'bulk'},'provisioner':'local.troupe.dev',"
                               "'volumeBindingMode':'WaitForFirstConsumer','parameters':{'dir':'/disk'}}"));
  w.claim("c", "1Gi", ",'storageClassName':'bulk'");
  w.choose_node("c", "n1");
  w.settle();
  EXPECT_TRUE(w.told("Warning UnknownParameter"));
  EXPECT_EQ(w.directories.size(), 1U);
}

TEST(local_provisioner, chooses_again_where_a_node_is_lost_before_it_has_made_the_volume) {
  storage_world w;
  w.claim("c", "1Gi", ",'storageClassName':'local'");
  w.choose_node("c", "n1");
  w.run(plan_persistent_claim(w.view(), {"n", "c"}, w.now));
  w.run(plan_persistent_claim(w.view(), {"n", "c"}, w.now));
  ASSERT_EQ(w.keys(volumes_type).size(), 1U);
  w.lost_nodes = {"n1"};
  w.edit(nodes_type, {"", "n1"},
         [](json::object& body) { body["status"] = document("{'conditions':[{'type':'Ready','status':'Unknown'}]}"); });
  w.run(plan_persistent_volume(w.view(), w.keys(volumes_type).front()));
  w.run(plan_persistent_claim(w.view(), {"n", "c"}, w.now));
  EXPECT_EQ(volumes::annotation(*w.table(claims_type).find({"n", "c"}), volumes::selected_node), "");
  w.table(nodes_type).erase({"", "n1"});
  w.settle();
  EXPECT_TRUE(w.keys(volumes_type).empty());
}

TEST(local_provisioner, refuses_what_a_directory_cannot_be) {
  storage_world w;
  w.claim("c", "1Gi", ",'storageClassName':'local','volumeMode':'Block'");
  w.choose_node("c", "n1");
  w.settle();
  EXPECT_TRUE(w.told("block volumes are not supported"));
}

} // namespace

} // namespace troupe::policies::controllers
