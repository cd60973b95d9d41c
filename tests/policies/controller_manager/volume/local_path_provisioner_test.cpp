#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/volume/local_path_provisioner.hpp"
#include "tests/policies/controller_manager/storage_world.hpp"

namespace troupe::policies::controllers {
namespace {

void request_local_path_volume(storage_world& w, const std::string& parameters = "") {
  w.put(classes_type, document("{'metadata':{'name':'copy'},'provisioner':'rancher.io/local-path','parameters':{" +
                               parameters + "},'reclaimPolicy':'Retain','volumeBindingMode':'WaitForFirstConsumer'}"));
  w.claim("c", "1Gi", ",'storageClassName':'copy'");
  w.choose_node("c", "n1");
  w.settle();
}

TEST(local_path_provisioner, its_classes_get_local_volumes_in_their_node_path) {
  storage_world w;
  request_local_path_volume(w, "'nodePath':'/ssd'");
  ASSERT_EQ(w.of_claim("c"), "Bound " + w.provisioned("c"));
  const auto spec = corev1::persistent_volume(*w.table(volumes_type).find({"", w.provisioned("c")})).spec();
  EXPECT_EQ(spec.csi().volume_handle(), "/ssd/troupe-volumes/" + w.provisioned("c"));
  EXPECT_EQ(spec.persistent_volume_reclaim_policy(), "Retain");
  EXPECT_FALSE(w.told("UnknownParameter"));
}

TEST(local_path_provisioner, keeps_its_claims_while_it_is_installed) {
  storage_world w;
  w.has_local_path_provisioner = true;
  request_local_path_volume(w);
  EXPECT_TRUE(w.table(volumes_type).empty());
  EXPECT_TRUE(w.told("ExternalProvisioning"));
  w.has_local_path_provisioner = false;
  w.settle();
  EXPECT_EQ(w.of_claim("c"), "Bound " + w.provisioned("c"));
}

TEST(local_path_provisioner, is_recognized_by_its_program_its_name_and_its_permissions) {
  const auto is_installed = [](const std::string& container, const std::string& ns = "storage") {
    api::object_table deployments, bindings;
    deployments.put(api::object::make(document("{'metadata':{'name':'d','namespace':'" + ns +
                                               "'},'spec':{'template':{'spec':{'serviceAccountName':'s',"
                                               "'containers':[{" +
                                               container + "}]}}}}")));
    bindings.put(api::object::make(
        document("{'metadata':{'name':'b'},'subjects':[{'kind':'ServiceAccount','namespace':'storage','name':'s'}]}")));
    return has_local_path_provisioner(deployments, bindings);
  };
  const std::string image = "'image':'rancher/local-path-provisioner:v1'";
  EXPECT_TRUE(is_installed(image));
  EXPECT_TRUE(is_installed("'image':'mirror/a','command':['local-path-provisioner','start']"));
  EXPECT_TRUE(is_installed(image + ",'args':['--provisioner-name=rancher.io/local-path']"));
  EXPECT_FALSE(is_installed(image + ",'args':['--provisioner-name','cluster.local/a']"));
  EXPECT_FALSE(is_installed(image + ",'env':[{'name':'PROVISIONER_NAME','value':'a'}]"));
  EXPECT_FALSE(is_installed("'image':'web'"));
  EXPECT_FALSE(is_installed(image, "tenant"));
}

} // namespace
} // namespace troupe::policies::controllers
