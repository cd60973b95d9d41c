#include "actors/kubelet/pod/pod_files.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "tests/support/devices/plugin.hpp"
#include "world.hpp"

namespace troupe::actors::csi {
namespace {

using calls = std::vector<std::string>;

struct drivers_test : csi_world {
  std::int64_t limit() {
    const auto& entry = cluster.objects.at("csinodes/n1")->spec().at("drivers").at(0);
    return entry.at("allocatable").at("count").to_number<std::int64_t>();
  }
};

TEST_F(drivers_test, a_driver_registers_and_leaves) {
  EXPECT_EQ(driver->registered(), "yes");
  auto& entry = cluster.objects.at("csinodes/n1")->body().at("spec").at("drivers").at(0);
  EXPECT_EQ(api::json::serialize(entry),
            R"({"name":"test.csi","nodeID":"node-1","topologyKeys":["zone.test"],"allocatable":{"count":7}})");
  auto node = cluster.objects.at("nodes/n1");
  EXPECT_EQ(api::string_at(node->labels(), {"zone.test"}), "one");
  EXPECT_EQ(api::string_at(node->annotations(), {"csi.volume.kubernetes.io/nodeid"}), R"({"test.csi":"node-1"})");
  cluster.remove("csinodes", {"", "n1"});
  advance(61);
  EXPECT_TRUE(cluster.objects.contains("csinodes/n1")) << "somebody deleted the node, and its kubelet made it anew";
  driver.reset();
  advance(2);
  EXPECT_TRUE(cluster.objects.at("csinodes/n1")->body().at("spec").at("drivers").as_array().empty());
  EXPECT_FALSE(cluster.objects.at("nodes/n1")->annotations().contains("csi.volume.kubernetes.io/nodeid"));
  EXPECT_EQ(prepare(use("p")), "error: driver name test.csi not found in the list of registered CSI drivers");
  begin_driver();
  advance(2);
  EXPECT_EQ(driver->registered(), "yes");
}

TEST_F(drivers_test, a_volume_leaves_the_node_with_its_last_pod) {
  describe_driver(R"({"attachRequired":false})");
  for (std::string pod : {"p1", "p2"}) {
    ASSERT_EQ(prepare(use(pod)), "");
    EXPECT_EQ(publish(use(pod)), home + "/pods/" + pod + "/volumes/kubernetes.io~csi/v/mount");
  }
  EXPECT_EQ(release("p1"), "");
  EXPECT_EQ(release("p1"), "") << "once more";
  end(); // Another process knows what is left to do.
  begin();
  EXPECT_EQ(release("p2"), "");
  EXPECT_EQ(driver->calls(), (calls{"stage vol-1 fs= mode=1", "publish vol-1", "publish vol-1", "unpublish vol-1",
                                    "unpublish vol-1", "unstage vol-1"}));
  EXPECT_TRUE(std::filesystem::is_empty(home + "/plugins/kubernetes.io/csi/test.csi"));
}

TEST_F(drivers_test, the_driver_can_repair_a_broken_staging_mount) {
  namespace fs = std::filesystem;
  describe_driver(R"({"attachRequired":false})");
  ASSERT_EQ(prepare(use("p1")), "");
  end();
  // Like a stale NFS mount or a failed XFS disk, a link to itself exists but makes stat fail.
  const auto staged = fs::directory_iterator(home + "/plugins/kubernetes.io/csi/test.csi")->path() / "globalmount";
  fs::remove_all(staged);
  fs::create_symlink("globalmount", staged);
  on_call = [&](const std::string& verb) {
    if (verb == "stage" && fs::is_symlink(staged) && fs::remove(staged)) fs::create_directory(staged);
    return 0;
  };
  begin();
  EXPECT_EQ(prepare(use("p2")), "");
  EXPECT_EQ(driver->calls(), calls(2, "stage vol-1 fs= mode=1"));
}

TEST_F(drivers_test, a_read_write_once_pod_volume_serves_one_pod_at_a_time) {
  describe_driver(R"({"attachRequired":false})");
  const auto* spec = R"({"csi":{"driver":"test.csi","volumeHandle":"vol-1"},"accessModes":["ReadWriteOncePod"]})";
  ASSERT_EQ(prepare(use_of(home, "p1", spec)), "");
  for (const auto* pod : {"p2", "p3"})
    EXPECT_TRUE(prepare(use_of(home, pod, spec)).ends_with("already in use by another pod"));
  EXPECT_EQ(release("p3"), "");
  EXPECT_EQ(prepare(use_of(home, "p1", spec)), "");
  EXPECT_EQ(release("p1"), "");
  EXPECT_EQ(prepare(use_of(home, "p2", spec)), "");
  EXPECT_EQ(driver->calls(), (calls{"stage vol-1 fs= mode=1", "unstage vol-1", "stage vol-1 fs= mode=1"}));
}

TEST_F(drivers_test, a_raw_volume_is_published_as_a_file) {
  describe_driver(R"({"attachRequired":false,"fsGroupPolicy":"File"})");
  auto wanted = use_of(home, "p", R"({"csi":{"driver":"test.csi","volumeHandle":"vol-1"},"volumeMode":"Block"})");
  ASSERT_EQ(prepare(wanted), "");
  auto path = publish(wanted);
  EXPECT_TRUE(std::filesystem::is_regular_file(path)) << path;
  EXPECT_TRUE(std::filesystem::equivalent(path, home + "/pods/p/volumeDevices/kubernetes.io~csi/v"));
  EXPECT_EQ(release("p"), "");
  EXPECT_FALSE(std::filesystem::exists(path));
  EXPECT_EQ(driver->calls(), (calls{"stage vol-1 block mode=1", "publish vol-1", "unpublish vol-1", "unstage vol-1"}));
}

TEST_F(drivers_test, a_step_that_failed_is_repeated) {
  describe_driver(R"({"attachRequired":false})");
  driver->fail("stage", "no disk");
  EXPECT_EQ(prepare(use("p")), "error: rpc error: code = Internal desc = no disk");
  EXPECT_EQ(prepare(use("p")), "");
  publish(use("p"));
  driver->fail("unstage", "busy");
  EXPECT_EQ(release("p"),
            "error: UnmountVolume.TearDown failed for volume \"v\" : rpc error: code = Internal desc = busy");
  EXPECT_EQ(release("p"), "");
  EXPECT_EQ(driver->calls().back(), "unstage vol-1");
}

TEST_F(drivers_test, a_volume_is_attached_first) {
  auto name = policies::volumes::attachment_name("vol-1", "test.csi", "n1");
  EXPECT_EQ(name.size(), 68U);
  EXPECT_EQ(prepare(use("p"), 100),
            "error: timed out waiting for external-attacher of test.csi CSI driver to attach volume vol-1");
  EXPECT_EQ(in_use(), R"(["kubernetes.io/csi/test.csi^vol-1"])") << "nobody may detach what may be mounted";
  EXPECT_TRUE(driver->calls().empty());
  cluster.put("volumeattachments", {{"metadata", {{"name", name}}},
                                    {"status", {{"attached", false}, {"attachError", {{"message", "no slot"}}}}}});
  EXPECT_EQ(prepare(use("p")), "error: failed to attach the volume: no slot");
  cluster.put("volumeattachments", {{"metadata", {{"name", name}}},
                                    {"status", {{"attached", true}, {"attachmentMetadata", {{"device", "/dev/x"}}}}}});
  caf::scoped_actor self{sys};
  auto answer = self->request(plugin, std::chrono::minutes(1), kubelet::prepare_atom::value, use("p"));
  advance(2);
  EXPECT_TRUE(driver->calls().empty()) << "its node does not list it: somebody may be about to detach it";
  api::json::object listed{{"name", "kubernetes.io/csi/test.csi^vol-1"}, {"devicePath", ""}};
  cluster.put("nodes", {{"metadata", {{"name", "n1"}, {"uid", "u1"}}},
                        {"status", {{"volumesAttached", api::json::array{std::move(listed)}}}}});
  advance(2);
  answer.receive([] {}, [](caf::error&) { ADD_FAILURE(); });
  publish(use("p"));
  EXPECT_EQ(driver->calls(),
            (calls{"stage vol-1 fs= mode=1 attached.device=/dev/x", "publish vol-1 attached.device=/dev/x"}));
  EXPECT_EQ(release("p"), "");
  EXPECT_EQ(in_use(), "none");
}

TEST_F(drivers_test, a_pod_that_ends_waits_for_no_attachment) {
  caf::scoped_actor self{sys};
  auto answer = self->request(plugin, std::chrono::minutes(5), kubelet::prepare_atom::value, use("p"));
  advance(2);
  EXPECT_NE(in_use(), "none");
  EXPECT_EQ(release("p"), "");
  answer.receive([] { ADD_FAILURE(); }, [](caf::error&) {});
  EXPECT_EQ(in_use(), "none") << "it may be detached where it was on its way";
}

TEST_F(drivers_test, a_driver_gets_its_secrets) {
  describe_driver(R"({"attachRequired":false})");
  auto wanted = use_of(home, "p", R"({"csi":{"driver":"test.csi","volumeHandle":"vol-1","fsType":"ext4",
    "volumeAttributes":{"a":"b"},"nodeStageSecretRef":{"namespace":"default","name":"s"}},
    "accessModes":["ReadWriteMany"]})");
  EXPECT_EQ(prepare(wanted).substr(0, 53), "error: fetching nodeStageSecretRef default/s failed: ");
  cluster.put("secrets", {{"metadata", {{"name", "s"}, {"namespace", "default"}}}, {"data", {{"key", "dmFsdWU="}}}});
  EXPECT_EQ(prepare(wanted), "");
  EXPECT_EQ(driver->calls(), (calls{"stage vol-1 fs=ext4 mode=5 secret.key=value about.a=b"}));
}

TEST_F(drivers_test, a_volume_of_one_pod_needs_a_driver_that_makes_such) {
  auto spec = R"({"csi":{"driver":"test.csi","volumeHandle":"csi-1",
    "volumeAttributes":{"csi.storage.k8s.io/pod.namespace":"other"}}})";
  auto wanted = use_of(home, "p", spec, false);
  EXPECT_EQ(prepare(wanted), "error: volume mode \"Ephemeral\" not supported by driver test.csi (no CSIDriver object)");
  describe_driver(R"({"attachRequired":true,"podInfoOnMount":true,"volumeLifecycleModes":["Ephemeral"]})");
  EXPECT_EQ(prepare(wanted), "");
  publish(wanted);
  EXPECT_EQ(driver->calls(),
            (calls{"publish csi-1 about.csi.storage.k8s.io/ephemeral=true about.csi.storage.k8s.io/pod.name=web "
                   "about.csi.storage.k8s.io/pod.namespace=default about.csi.storage.k8s.io/pod.uid=p "
                   "about.csi.storage.k8s.io/serviceAccount.name=default"}));
  EXPECT_EQ(release("p"), "");
  EXPECT_EQ(driver->calls().back(), "unpublish csi-1");
}

TEST_F(drivers_test, a_driver_gets_tokens_of_the_pod) {
  describe_driver(R"({"attachRequired":false,"tokenRequests":[{"audience":"vault","expirationSeconds":3600},
    {"audience":""}]})");
  ASSERT_EQ(prepare(use("p")), "");
  publish(use("p"));
  auto both = R"({"vault":{"token":"token-1","expirationTimestamp":"2026-11-22T17:00:00Z"},)"
              R"("":{"token":"token-2","expirationTimestamp":"2026-11-22T18:00:00Z"}})";
  EXPECT_EQ(driver->calls().back(),
            "publish vol-1 about.csi.storage.k8s.io/serviceAccount.tokens=" + std::string(both));
  describe_driver(R"({"attachRequired":false,"serviceAccountTokenInSecrets":true,
    "tokenRequests":[{"audience":"vault","expirationSeconds":3600}]})");
  ASSERT_EQ(prepare(use("p")), "");
  publish(use("p"));
  EXPECT_EQ(driver->calls().back().substr(0, 75),
            R"(publish vol-1 secret.csi.storage.k8s.io/serviceAccount.tokens={"vault":{"to)")
      << "where drivers do not log them";
  EXPECT_EQ(cluster.count(apiserver::verb::create, "serviceaccounts", "token"), 2) << "a token is used until it is old";
}

TEST_F(drivers_test, a_volume_is_renewed_while_its_pod_runs) {
  describe_driver(R"({"attachRequired":false,"requiresRepublish":true})");
  prepare(use("p"));
  publish(use("p"));
  auto published = [&] { return std::ranges::count(driver->calls(), "publish vol-1"); };
  advance(130);
  EXPECT_EQ(published(), 3);
  driver->fail("publish", "sealed");
  advance(60);
  EXPECT_EQ(events, (calls{"FailedMount: MountVolume.SetUp failed for volume \"v\" : rpc error: code = Internal desc = "
                           "sealed"}));
  EXPECT_EQ(release("p"), "");
  auto before = published();
  advance(130);
  EXPECT_EQ(published(), before);
}

TEST_F(drivers_test, a_file_system_follows_its_volume) {
  describe_driver(R"({"attachRequired":false})");
  cluster.put("persistentvolumeclaims", api::json::parse(R"({"metadata":{"name":"c","namespace":"default"},
    "spec":{"resources":{"requests":{"storage":"2Gi"}}},
    "status":{"capacity":{"storage":"1Gi"},"allocatedResources":{"storage":"2Gi"},
              "allocatedResourceStatuses":{"storage":"NodeResizePending"}}})")
                                            .as_object());
  const auto grown = use_of(home, "p", R"({"csi":{"driver":"test.csi","volumeHandle":"vol-1"},
    "capacity":{"storage":"2Gi"}})");
  cluster.put("persistentvolumes", grown->what.volume->body());
  const auto status = [&] {
    return corev1::persistent_volume_claim(*cluster.objects.at("persistentvolumeclaims/default/c")).status();
  };
  const auto outdated = use("p");
  prepare(outdated);
  publish(outdated);
  driver->fail("expand", "busy");
  EXPECT_EQ(ask(1, kubelet::grow_atom::value, outdated), "error: rpc error: code = Internal desc = busy");
  EXPECT_EQ(status().allocated_resource_statuses()["storage"], "NodeResizeInProgress");
  EXPECT_EQ(status().conditions()[0].type(), "NodeResizeError");
  EXPECT_EQ(ask(1, kubelet::grow_atom::value, outdated), "");
  EXPECT_EQ(status().capacity()["storage"].text(), "2Gi");
  EXPECT_TRUE(status().conditions().empty());
  EXPECT_EQ(ask(1, kubelet::grow_atom::value, outdated), "");
  EXPECT_EQ(std::ranges::count(driver->calls(), "expand vol-1 2147483648"), 2);
}

TEST_F(drivers_test, only_csi_drivers_wait_for_the_api_server) {
  end();
  driver.reset();
  begin_driver();
  const support::device_plugin other({"example.com/thing", home + "/plugins_registry", ""}, {});
  actors::notify(dir, offer_atom::value, std::string("apiserver"), caf::strong_actor_ptr());
  const auto found = std::make_shared<std::vector<std::string>>();
  const auto record = [found](const std::string& socket, bool) { found->push_back(socket); };
  int registrations = 0;
  on_call = [&](const std::string& verb) {
    if (verb == "node_info") ++registrations;
    return 0;
  };
  plugin = sys.spawn(drivers, env, dir, drivers_config{.node = "n1", .home = home, .others = record});
  advance(3);
  EXPECT_EQ(*found, std::vector<std::string>{other.socket()});
  EXPECT_EQ(registrations, 0);
  actors::notify(dir, offer_atom::value, std::string("apiserver"), caf::actor_cast<caf::strong_actor_ptr>(api));
  advance(2);
  EXPECT_EQ(found->size(), 1U);
  EXPECT_EQ(registrations, 1);
}

TEST_F(drivers_test, the_directories_that_drivers_mount_exist_from_the_start) {
  end();
  driver.reset();
  std::filesystem::remove_all(home);
  begin();
  for (const auto* name : {"/plugins", "/plugins_registry", "/pods"})
    EXPECT_TRUE(std::filesystem::is_directory(home + name)) << name;
}

TEST_F(drivers_test, the_volume_limit_is_read_periodically_if_the_csi_driver_has_a_period) {
  driver->set_volume_limit(5);
  advance(15);
  EXPECT_EQ(limit(), 7);
  describe_driver(R"({"nodeAllocatableUpdatePeriodSeconds":10})");
  advance(60);
  EXPECT_EQ(limit(), 5);
  driver->set_volume_limit(8);
  advance(11);
  EXPECT_EQ(limit(), 8);
}

TEST_F(drivers_test, an_attachment_that_fails_on_a_full_node_updates_the_limit) {
  driver->set_volume_limit(5);
  cluster.put("volumeattachments",
              {{"metadata", {{"name", policies::volumes::attachment_name("vol-1", "test.csi", "n1")}}},
               {"status", {{"attached", false}, {"attachError", {{"message", "no slot"}, {"errorCode", 8}}}}}});
  EXPECT_EQ(prepare(use("p")), "error: failed to attach the volume: no slot");
  EXPECT_EQ(limit(), 7);
  describe_driver(R"({"nodeAllocatableUpdatePeriodSeconds":3600})");
  EXPECT_EQ(prepare(use("p")), "error: the node has reached its volume attachment limit");
  EXPECT_EQ(limit(), 5);
}

TEST_F(drivers_test, a_volume_that_the_driver_has_rejected_is_released_without_the_driver) {
  describe_driver(R"({"attachRequired":false})");
  driver->fail("stage", "no such volume");
  EXPECT_NE(prepare(use("p")), "");
  driver.reset();
  advance(2);
  EXPECT_EQ(release("p"), "");
  EXPECT_TRUE(held_here(home).empty());
}

TEST_F(drivers_test, a_volume_is_unpublished_even_if_its_last_publication_failed) {
  describe_driver(R"({"attachRequired":false})");
  prepare(use("p"));
  publish(use("p"));
  driver->fail("publish", "sealed");
  publish(use("p"));
  EXPECT_EQ(release("p"), "");
  EXPECT_EQ(std::ranges::count(driver->calls(), "unpublish vol-1"), 1);
}

TEST_F(drivers_test, a_pod_can_take_over_a_volume_that_is_being_unstaged) {
  cluster.put("volumeattachments",
              {{"metadata", {{"name", policies::volumes::attachment_name("vol-1", "test.csi", "n1")}}},
               {"status", {{"attached", true}, {"attachmentMetadata", {{"device", "x"}}}}}});
  ASSERT_EQ(prepare(use("old"), 10), "");
  on_call = [&](const std::string& verb) {
    if (verb != "unstage") return 0;
    actors::notify(plugin, kubelet::prepare_atom::value, use("new"));
    advance(10);
    return 0;
  };
  EXPECT_EQ(release("old"), "");
  publish(use("new"));
  EXPECT_EQ(driver->calls().back(), "publish vol-1 attached.device=x");
  EXPECT_NE(in_use(), "none");
}

TEST_F(drivers_test, sub_paths_are_unmounted_before_their_volume) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root to mount";
  describe_driver(R"({"attachRequired":false})");
  prepare(use("p"));
  publish(use("p"));
  const auto sub_path = home + "/pods/p/containers/app/subpaths/0";
  kubelet::bind_directory(home + "/driver/volumes", sub_path);
  on_call = [&](const std::string& verb) {
    EXPECT_TRUE(std::filesystem::is_empty(sub_path)) << verb;
    return 0;
  };
  EXPECT_EQ(release("p"), "");
}

TEST_F(drivers_test, a_driver_stays_registered_when_its_old_instance_stops) {
  describe_driver(R"({"attachRequired":false})");
  const support::csi_driver successor({.name = "test.csi",
                                       .node_id = "renamed",
                                       .home = home + "/new",
                                       .registry = home + "/plugins_registry/new",
                                       .mounts = false});
  advance(2);
  driver.reset();
  advance(2);
  EXPECT_EQ(prepare(use("p")), "");
  EXPECT_EQ(successor.calls().size(), 1U);
  EXPECT_EQ(cluster.count(apiserver::verb::update, "csinodes"), 2) << "the ID of an entry is immutable";
}

TEST_F(drivers_test, a_failed_registration_is_reported_to_the_plugin_and_backs_off) {
  int attempts = 0;
  on_call = [&](const std::string& verb) { return verb == "node_info" && ++attempts > 0 ? 13 : 0; };
  end();
  begin();
  advance(30);
  EXPECT_EQ(driver->registered(), "rpc error: code = Internal desc = injected fault");
  EXPECT_LT(attempts, 10);
}

} // namespace
} // namespace troupe::actors::csi
