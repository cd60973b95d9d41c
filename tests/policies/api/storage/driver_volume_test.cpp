#include "policies/api/storage/driver_volume.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::volumes {
namespace {

api::object_ptr of_spec(std::string_view spec) {
  return api::object::make({{"metadata", {{"name", "x"}}}, {"spec", api::json::parse(spec)}});
}

TEST(driver_volume, an_attachment_has_the_name_that_attachers_look_for) {
  // printf '%s' vol-1hostpath.csi.k8s.ionode-1 | sha256sum
  EXPECT_EQ(attachment_name("vol-1", "hostpath.csi.k8s.io", "node-1"),
            "csi-a5a2e67339ab5660a390dc86be397e784322823ff01f40cf2c01a72c3cab1374");
}

TEST(driver_volume, directories_of_the_own_provisioner_have_no_driver) {
  EXPECT_TRUE(has_driver(*of_spec(R"({"csi":{"driver":"a"}})")));
  EXPECT_FALSE(has_driver(*of_spec(R"({"csi":{"driver":"local.troupe.dev"}})")));
  EXPECT_FALSE(has_driver(*of_spec(R"({"hostPath":{"path":"/x"}})")));
}

TEST(driver_volume, a_group_gets_files_as_the_driver_says) {
  auto typed = of_spec(R"({"csi":{"driver":"a","fsType":"ext4"},"accessModes":["ReadWriteOnce"]})");
  auto shared = of_spec(R"({"csi":{"driver":"a","fsType":"nfs"},"accessModes":["ReadWriteMany"]})");
  auto untyped = of_spec(R"({"csi":{"driver":"a"},"accessModes":["ReadWriteOnce"]})");
  driver_rules usual = rules_of(nullptr);
  EXPECT_TRUE(takes_group(usual, *typed));
  EXPECT_FALSE(takes_group(usual, *shared));
  EXPECT_FALSE(takes_group(usual, *untyped));
  EXPECT_TRUE(takes_group(rules_of(of_spec(R"({"fsGroupPolicy":"File"})").get()), *shared));
  EXPECT_FALSE(takes_group(rules_of(of_spec(R"({"fsGroupPolicy":"None"})").get()), *typed));
}

} // namespace
} // namespace troupe::policies::volumes
