#pragma once
#include "tests/policies/scheduler/town.hpp"

namespace troupe::policies::scheduling {

/// The town with a class whose volumes are made on the node, one for volumes that are there, and one without delay.
struct storage_town : town {
  void SetUp() override {
    town::SetUp();
    add_class("local", "local.troupe.dev", "WaitForFirstConsumer");
    add_class("disks", "kubernetes.io/no-provisioner", "WaitForFirstConsumer");
    add_class("soon", "example.com/x", "Immediate");
  }
  void add_class(std::string_view name, std::string_view provisioner, std::string_view mode) {
    all.storage.classes.put(api::object::make(
        {{"metadata", api::json::object{{"name", name}}}, {"provisioner", provisioner}, {"volumeBindingMode", mode}}));
  }
  void add_claim(std::string_view name, std::string_view type, std::string_view volume = "",
                 std::string_view mode = "ReadWriteOnce", std::string_view node = "") {
    api::json::object notes;
    if (!volume.empty()) notes["pv.kubernetes.io/bind-completed"] = "yes";
    if (!node.empty()) notes["volume.kubernetes.io/selected-node"] = node;
    all.storage.claims.put(api::object::make(
        {{"metadata", {{"name", name}, {"namespace", "default"}, {"annotations", notes}}},
         {"spec", {{"storageClassName", type}, {"volumeName", volume}, {"accessModes", api::json::array{mode}}}}}));
  }
  /// A volume that one host reaches.
  void add_volume(std::string_view name, std::string_view host, std::string_view labels = "{}") {
    all.storage.volumes.put(api::object::make(
        {{"metadata", {{"name", name}, {"labels", from_json(labels)}}},
         {"spec",
          {{"storageClassName", "disks"},
           {"accessModes", api::json::array{"ReadWriteOnce"}},
           {"nodeAffinity", from_json(R"({"required":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"host",
                     "operator":"In","values":[")" +
                                      std::string(host) + R"("]}]}]}})")}}},
         {"status", api::json::object{{"phase", "Available"}}}}));
  }
  static pod_ptr user(std::string_view name, std::string_view claim) {
    return pod(name,
               R"({"volumes":[{"name":"v","persistentVolumeClaim":{"claimName":")" + std::string(claim) + "\"}}]}");
  }
};

} // namespace troupe::policies::scheduling
