#include "tests/policies/apiserver/pod_security/pods.hpp"

namespace troupe::policies::pod_security {
namespace {

TEST(volumes_test, paths_of_the_host) {
  expect_all(host_path_volumes,
             {{R"({"volumes":[{"name":"v","emptyDir":{}},{"name":"n","hostPath":null}]})", ""},
              {R"({"volumes":[{"name":"v","hostPath":{"path":"/"}}]})", R"(hostPath volumes: volume "v")"},
              {R"({"volumes":[{"name":"v","hostPath":{}},{"name":"w","hostPath":{}}]})",
               R"(hostPath volumes: volumes "v", "w")"}});
}

TEST(volumes_test, harmless_types_pass) {
  for (std::string type : {"configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image", "persistentVolumeClaim",
                           "projected", "secret"})
    EXPECT_EQ(said(restricted_volumes, R"({"volumes":[{"name":"v",")" + type + R"(":{}}]})"), "");
}

TEST(volumes_test, others_are_named) {
  expect_all(
      restricted_volumes,
      {{R"({"volumes":[{"name":"v","nfs":{}}]})",
        R"(restricted volume types: volume "v" uses restricted volume type "nfs")"},
       {R"({"volumes":[{"name":"v","nfs":{}},{"name":"w","hostPath":{}},{"name":"x","storageos":{}}]})",
        R"(restricted volume types: volumes "v", "w", "x" use restricted volume types "hostPath", "nfs", "storageos")"},
       {R"({"volumes":[{"name":"v"}]})",
        R"(restricted volume types: volume "v" uses restricted volume type "unknown")"}});
}

} // namespace
} // namespace troupe::policies::pod_security
