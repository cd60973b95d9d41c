#include "policies/controller_manager/volume/persistent_claim.hpp"
#include "tests/policies/controller_manager/storage_world.hpp"

namespace troupe::policies::controllers {

namespace {

struct binding_case {
  std::string name, claim, volumes_rest, expected;
};
class claim_binding : public testing::TestWithParam<binding_case> {};

TEST_P(claim_binding, finds_a_volume) {
  auto& c = GetParam();
  storage_world w;
  w.volume("large", "10Gi");
  w.volume("small", "2Gi", c.volumes_rest);
  w.volume("tiny", "1Mi");
  w.settle();
  w.claim("c", "1Gi", c.claim);
  w.settle();
  EXPECT_EQ(w.of_claim("c"), c.expected);
}
INSTANTIATE_TEST_SUITE_P(
    , claim_binding,
    testing::Values(
        binding_case{"the_smallest_that_is_large_enough", "", "", "Bound small"},
        binding_case{"its_class_counts", "", ",'storageClassName':'fast'", "Bound large"},
        binding_case{"its_mode_counts", "", ",'volumeMode':'Block'", "Bound large"},
        binding_case{"no_labels_that_were_asked_for", ",'selector':{'matchLabels':{'a':'b'}}", "", "Pending "},
        binding_case{"access_modes_that_nobody_offers", ",'volumeName':''", ",'accessModes':['ReadOnlyMany']",
                     "Bound large"},
        binding_case{"one_that_is_reserved_for_it", "", ",'claimRef':{'name':'c','namespace':'n'}", "Bound small"},
        binding_case{"not_one_that_is_reserved_for_others", "", ",'claimRef':{'name':'d','namespace':'n'}",
                     "Bound large"},
        binding_case{"the_one_that_it_names", ",'volumeName':'large'", "", "Bound large"},
        binding_case{"none_else_if_that_is_too_small", ",'volumeName':'tiny'", "", "Pending tiny"}),
    [](auto& each) { return each.param.name; });

TEST(persistent_claim, says_what_it_waits_for) {
  storage_world w;
  w.claim("none", "1Gi", ",'storageClassName':''");
  w.claim("unknown", "1Gi", ",'storageClassName':'gone'");
  w.claim("later", "1Gi", ",'storageClassName':'local'");
  w.settle();
  EXPECT_TRUE(
      w.told("Normal FailedBinding no persistent volumes available for this claim and no storage class is set"));
  EXPECT_TRUE(w.told("Warning ProvisioningFailed storageclass.storage.k8s.io \"gone\" not found"));
  EXPECT_TRUE(w.told("Normal WaitForFirstConsumer waiting for first consumer to be created before binding"));
  EXPECT_EQ(w.of_claim("later"), "Pending ");
}

TEST(persistent_claim, says_with_which_attributes_its_volume_was_made) {
  storage_world w;
  w.volume("v", "1Gi", ",'volumeAttributesClassName':'gold'");
  w.settle();
  w.claim("c", "1Gi", ",'volumeAttributesClassName':'gold'");
  w.settle();
  EXPECT_EQ(w.of_claim("c"), "Bound v");
  auto current = [&] {
    auto claim = w.table(claims_type).find({"n", "c"});
    return std::string(api::string_at(claim->status(), {"currentVolumeAttributesClassName"}));
  };
  EXPECT_EQ(current(), "gold");
  w.edit(claims_type, {"n", "c"},
         [](json::object& body) { api::set_at(body, {"status", "currentVolumeAttributesClassName"}, "silver"); });
  w.settle();
  EXPECT_EQ(current(), "silver") << "somebody has changed it since";
}

TEST(persistent_claim, gets_the_default_class_later) {
  storage_world w;
  w.claim("c", "1Gi");
  w.settle();
  w.edit(classes_type, {"", "local"}, [](json::object& body) {
    api::set_at(body, {"metadata", "annotations", "storageclass.kubernetes.io/is-default-class"}, "true");
  });
  w.settle();
  EXPECT_EQ(api::string_at(w.table(claims_type).find({"n", "c"})->spec(), {"storageClassName"}), "local");
}

TEST(persistent_claim, is_lost_with_its_volume) {
  storage_world w;
  w.volume("v", "1Gi");
  w.settle();
  w.claim("c", "1Gi");
  w.settle();
  w.table(volumes_type).erase({"", "v"});
  w.settle();
  EXPECT_EQ(w.of_claim("c"), "Lost v");
  EXPECT_TRUE(w.told("Warning ClaimLost Bound claim has lost its PersistentVolume. Data on the volume is lost!"));
}

struct reclaim_case {
  std::string name, policy, phase, event;
};
class volume_reclaim : public testing::TestWithParam<reclaim_case> {};

TEST_P(volume_reclaim, happens_when_the_claim_goes) {
  auto& c = GetParam();
  storage_world w;
  w.volume("v", "1Gi", ",'persistentVolumeReclaimPolicy':'" + c.policy + "'");
  w.settle();
  w.claim("c", "1Gi");
  w.settle();
  ASSERT_EQ(w.phase("v"), "Bound");
  w.remove(claims_type, {"n", "c"});
  w.settle();
  EXPECT_EQ(w.phase("v"), c.phase);
  EXPECT_EQ(w.events.empty(), c.event.empty());
  EXPECT_TRUE(c.event.empty() || w.told(c.event));
}
INSTANTIATE_TEST_SUITE_P(, volume_reclaim,
                         testing::Values(reclaim_case{"retain", "Retain", "Released", ""},
                                         reclaim_case{"delete", "Delete", "Failed",
                                                      "VolumeFailedDelete error getting deleter volume plugin"},
                                         reclaim_case{"recycle", "Recycle", "Failed",
                                                      "VolumeFailedRecycle No recycler plugin found for the volume!"}),
                         [](auto& each) { return each.param.name; });

} // namespace

} // namespace troupe::policies::controllers
