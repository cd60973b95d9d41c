#include "policies/kubelet/volumes/claimed_volume.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

const auto claimant =
    make_pod(R"({"containers":[],"securityContext":{"fsGroup":7,"fsGroupChangePolicy":"OnRootMismatch"},
  "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"c","readOnly":false}}]})");

object_source source_with(std::string_view claim, std::string_view volume) {
  auto made = [](std::string_view text) -> api::object_ptr {
    return text.empty() ? nullptr : api::object::make(parse_object(text));
  };
  object_source out;
  out.claim = [=](std::string_view) { return made(claim); };
  out.persistent_volume = [=](std::string_view) { return made(volume); };
  return out;
}

constexpr std::string_view bound = R"({"metadata":{"name":"c","namespace":"default","uid":"u",
  "annotations":{"pv.kubernetes.io/bind-completed":"yes"}},"spec":{"volumeName":"v"}})";

TEST(claimed_volume, says_what_is_missing) {
  struct missing_case {
    std::string_view claim, volume, why;
  };
  for (auto& c : {missing_case{"", "", "failed to fetch PVC from API server: persistentvolumeclaims \"c\" not found"},
                  missing_case{R"({"metadata":{"name":"c"}})", "", "PVC is not bound"},
                  missing_case{bound, "", "persistentvolumes \"v\" not found"},
                  missing_case{bound, R"({"metadata":{"name":"v"}})", "is not bound to PVC"}}) {
    auto found = claimed_volumes(*claimant, source_with(c.claim, c.volume));
    ASSERT_FALSE(found);
    EXPECT_NE(found.error().message().find(c.why), std::string::npos) << found.error();
    EXPECT_TRUE(found.error().message().starts_with("Unable to attach or mount volumes: unmounted volumes=[data]"));
  }
}

TEST(claimed_volume, finds_the_volume_and_what_the_group_gets_of_it) {
  auto found = claimed_volumes(
      *claimant, source_with(bound, R"({"metadata":{"name":"v"},"spec":{"claimRef":{"name":"c","namespace":"default",
                                   "uid":"u"}}})"));
  ASSERT_TRUE(found) << found.error();
  EXPECT_EQ(found->front().volume->name(), "v");
  EXPECT_EQ(group_change_of(*claimant, found->front()), group_change::on_root_mismatch);
}

TEST(claimed_volume, a_local_volume_is_mounted_only_on_its_node) {
  const auto source = source_with(bound, R"({"metadata":{"name":"v"},"spec":{
    "claimRef":{"name":"c","namespace":"default","uid":"u"},
    "csi":{"driver":"local.troupe.dev","volumeHandle":"v","volumeAttributes":{"local.troupe.dev/node":"new"}}}})");
  const auto on_node = [&](std::string_view node) {
    auto body = claimant->body();
    body["spec"].as_object()["nodeName"] = node;
    return claimed_volumes(*api::object::make(std::move(body)), source);
  };
  EXPECT_TRUE(on_node("new"));
  const auto stale = on_node("old");
  ASSERT_FALSE(stale);
  EXPECT_NE(stale.error().message().find("is on node new"), std::string::npos);
}

TEST(claimed_volume, is_a_device_or_files_for_all_containers) {
  auto why = [](std::string_view list, std::string_view mode) {
    auto user = make_pod(fmt::format(R"({{"containers":[{{"name":"a","{}":[{{"name":"data"}}]}}],
      "volumes":[{{"name":"data","persistentVolumeClaim":{{"claimName":"c"}}}}]}})",
                                     list));
    auto volume = fmt::format(R"({{"metadata":{{"name":"v"}},"spec":{{"volumeMode":"{}",
      "claimRef":{{"name":"c","namespace":"default","uid":"u"}}}}}})",
                              mode);
    auto found = claimed_volumes(*user, source_with(bound, volume));
    return found ? std::string() : found.error().message().substr(found.error().message().rfind(": ") + 2);
  };
  EXPECT_EQ(why("volumeMounts", "Filesystem"), "");
  EXPECT_EQ(why("volumeDevices", "Block"), "");
  EXPECT_EQ(why("volumeMounts", "Block"), "volume data has volumeMode Block, but is specified in volumeMounts");
  EXPECT_EQ(why("volumeDevices", "Filesystem"),
            "volume data has volumeMode Filesystem, but is specified in volumeDevices");
}

TEST(claimed_volume, may_be_made_by_a_driver_for_the_pod_alone) {
  auto scratch = make_pod(R"({"containers":[],"volumes":[{"name":"x","emptyDir":{}},{"name":"data","csi":{
    "driver":"d","readOnly":true,"nodePublishSecretRef":{"name":"s"},"volumeAttributes":{"a":"b"}}}]})");
  EXPECT_TRUE(needs_plugins(*scratch));
  auto found = claimed_volumes(*scratch, {});
  ASSERT_TRUE(found) << found.error();
  ASSERT_EQ(found->size(), 1U);
  auto& v = found->front();
  EXPECT_TRUE(v.read_only);
  EXPECT_FALSE(v.claim);
  EXPECT_EQ(api::string_at(v.volume->spec(), {"csi", "nodePublishSecretRef", "namespace"}), scratch->ns());
  EXPECT_EQ(api::string_at(v.volume->spec(), {"csi", "volumeHandle"}).size(), 68U);
}

TEST(claimed_volume, waits_for_its_file_system_when_somebody_says_so) {
  auto volume = api::object::make(
      parse_object(R"({"metadata":{"name":"v"},"spec":{"csi":{"driver":"d"},"capacity":{"storage":"2Gi"}}})"));
  auto claim = [](std::string_view status) {
    return api::object::make(parse_object(R"({"metadata":{"name":"c"},"status":)" + std::string(status) + "}"));
  };
  auto waiting =
      claim(R"({"capacity":{"storage":"1Gi"},"conditions":[{"type":"FileSystemResizePending","status":"True"},
    {"type":"NodeResizeError","status":"True"},{"type":"Other","status":"True"}]})");
  auto infeasible = claim(R"({"allocatedResourceStatuses":{"storage":"NodeResizeInfeasible"},
    "conditions":[{"type":"FileSystemResizePending","status":"True"}]})");
  EXPECT_FALSE(waits_for_growth({"x", volume, false, infeasible}));
  EXPECT_FALSE(waits_for_growth({"x", volume, false, claim(R"({"capacity":{"storage":"1Gi"}})")}));
  ASSERT_TRUE(waits_for_growth({"x", volume, false, waiting}));
  auto grown = grown_status({"x", volume, false, waiting});
  EXPECT_EQ(api::json::serialize(grown),
            R"({"capacity":{"storage":"2Gi"},"conditions":[{"type":"Other","status":"True"}]})");
}

TEST(claimed_volume, a_local_volume_grows_with_its_persistent_volume) {
  const auto claim = api::object::make(parse_object(R"({"metadata":{"name":"c"},
    "spec":{"resources":{"requests":{"storage":"2Gi"}}},
    "status":{"capacity":{"storage":"1Gi"},"allocatedResourceStatuses":{"storage":"NodeResizePending"}}})"));
  const auto waits = [&](std::string_view size, bool read_only) {
    auto volume = parse_object(R"({"metadata":{"name":"v"},"spec":{"local":{"path":"/dev/sdb"}}})");
    api::set_at(volume, {"spec", "capacity", "storage"}, api::json::string(size));
    return waits_for_growth({"x", api::object::make(std::move(volume)), read_only, claim});
  };
  EXPECT_FALSE(waits("1Gi", false));
  EXPECT_TRUE(waits("2Gi", false));
  EXPECT_FALSE(waits("2Gi", true));
}

TEST(claimed_volume, an_annotation_grants_a_supplemental_group) {
  const auto groups = [](const std::string& value) {
    const auto volume = R"({"spec":{"claimRef":{"name":"c","namespace":"default","uid":"u"}},
      "metadata":{"name":"v","annotations":{"pv.beta.kubernetes.io/gid":")" +
                        value + R"("}}})";
    return groups_of_volumes(*claimant, source_with(bound, volume));
  };
  EXPECT_EQ(groups("1234"), std::vector<std::int64_t>{1234});
  for (const auto* invalid : {"", "-1", "12x"})
    EXPECT_TRUE(groups(invalid).empty()) << invalid;
}

} // namespace
} // namespace troupe::policies::node
