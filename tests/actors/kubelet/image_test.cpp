#include "actors/kubelet/images/imported_images.hpp"
#include "tests/actors/kubelet/world.hpp"
#include <filesystem>
#include <fstream>
#include <unistd.h>

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;

struct pod_image : world {
  std::string with(const std::string& image, const std::string& policy) {
    return R"({"containers":[{"name":"app","image":")" + image + R"(","imagePullPolicy":")" + policy + R"("}]})";
  }
  std::string reason() { return std::string(api::string_at(status_of(), {"state", "waiting", "reason"})); }
};

TEST_F(pod_image, an_image_that_is_not_here_is_pulled) {
  start();
  create_pod(with("reg.test/app:1", "IfNotPresent"));
  EXPECT_EQ(phase(), "Running");
  EXPECT_TRUE(saw_event(R"(Pulling: Pulling image "reg.test/app:1")"));
  EXPECT_TRUE(saw_event(
      R"(Pulled: Successfully pulled image "reg.test/app:1" in 0s (0s including waiting). Image size: 1000 bytes.)"));
}

TEST_F(pod_image, a_pod_stays_ready_while_its_container_gets_another_image) {
  start();
  create_pod(with("reg.test/app:1", "IfNotPresent"));
  advance(std::chrono::seconds(5));
  const auto ready_since = pod()->status().at("conditions");
  change_pod("web", [](auto& body) { body["spec"].at("containers").at(0).at("image") = "reg.test/app:2"; });
  advance(std::chrono::seconds(5));
  EXPECT_EQ(pod()->status().at("containerStatuses").at(0).at("restartCount"), 1);
  EXPECT_EQ(rt.count("create"), 2) << "a late answer about the old run must not start another";
  for (std::size_t i = 0; i < ready_since.as_array().size(); ++i)
    EXPECT_EQ(pod()->status().at("conditions").at(i).at("lastTransitionTime"),
              ready_since.at(i).at("lastTransitionTime"));
}

TEST_F(pod_image, a_failing_pull_backs_off_and_succeeds_when_the_image_is_there) {
  start();
  rt.pull_errors["reg.test/app:1"] = "rpc error: code = NotFound desc = no such image";
  create_pod(with("reg.test/app:1", "IfNotPresent"));
  EXPECT_EQ(reason(), "ErrImagePull");
  EXPECT_EQ(api::string_at(status_of(), {"state", "waiting", "message"}),
            "rpc error: code = NotFound desc = no such image");
  EXPECT_TRUE(
      saw_event(R"(Failed: Failed to pull image "reg.test/app:1": rpc error: code = NotFound desc = no such image)"));
  EXPECT_TRUE(saw_event("Failed: Error: ErrImagePull"));
  advance(6s);
  EXPECT_EQ(reason(), "ImagePullBackOff");
  EXPECT_TRUE(saw_event(R"(BackOff: Back-off pulling image "reg.test/app:1")"));
  EXPECT_EQ(rt.count("pull"), 1);
  advance(5s);
  EXPECT_EQ(rt.count("pull"), 2);
  EXPECT_EQ(reason(), "ErrImagePull");
  rt.pull_errors.clear();
  advance(15s);
  EXPECT_EQ(phase(), "Pending") << "the second pause is 20 s";
  advance(6s);
  EXPECT_EQ(phase(), "Running");
}

TEST_F(pod_image, a_name_that_is_none_is_never_pulled) {
  start();
  create_pod(with("Not A Name", "Always"));
  EXPECT_EQ(reason(), "InvalidImageName");
  EXPECT_EQ(rt.count("pull"), 0);
}

TEST_F(pod_image, policy_never_does_not_pull) {
  start();
  create_pod(with("reg.test/app:1", "Never"));
  EXPECT_EQ(reason(), "ErrImageNeverPull");
  EXPECT_TRUE(
      saw_event(R"(ErrImageNeverPull: Container image "reg.test/app:1" is not present with pull policy of Never)"));
  EXPECT_EQ(rt.count("pull"), 0);
}

TEST_F(pod_image, policy_always_pulls_though_the_image_is_here) {
  start();
  create_pod(with("busybox", "Always"));
  EXPECT_EQ(rt.count("pull"), 1);
}

TEST_F(pod_image, an_image_of_a_secret_is_not_for_pods_without_it) {
  auto docker_config = "eyJhdXRocyI6eyJyZWcudGVzdCI6eyJ1c2VybmFtZSI6InUiLCJwYXNzd29yZCI6InAifX19";
  cluster.put("secrets", {{"metadata", {{"name", "pull"}, {"namespace", "default"}, {"uid", "u-pull"}}},
                          {"data", {{".dockerconfigjson", docker_config}}}});
  rt.passwords["reg.test/app:1"] = "p";
  start();
  auto spec = with("reg.test/app:1", "IfNotPresent");
  auto with_secret = spec.substr(0, spec.size() - 1) + R"(,"imagePullSecrets":[{"name":"pull"},{"name":"none"}]})";
  create_pod(with_secret, "first");
  EXPECT_EQ(phase("first"), "Running");
  EXPECT_TRUE(saw_event("FailedToRetrieveImagePullSecret: Unable to retrieve some image pull secrets (none); "
                        "attempting to pull the image may not succeed."));
  EXPECT_EQ(rt.count("pull"), 1);
  create_pod(spec, "stranger");
  EXPECT_EQ(phase("stranger"), "Pending");
  EXPECT_EQ(rt.count("pull"), 2) << "the registry decides, not that the image is here";
  create_pod(with_secret, "second");
  EXPECT_EQ(phase("second"), "Running");
  EXPECT_EQ(rt.count("pull"), 2);
  create_pod(with("reg.test/app:1", "Never"), "never");
  EXPECT_EQ(phase("never"), "Pending");
  EXPECT_TRUE(
      saw_event(R"(ErrImageNeverPull: Container image "reg.test/app:1" is not present with pull policy of Never)"));
}

TEST_F(pod_image, a_long_pull_tells_how_far_it_is) {
  start();
  rt.slow_pulls.insert("reg.test/app:1");
  rt.progress = {120'500'000, 1'200'000'000};
  create_pod(with("reg.test/app:1", "IfNotPresent"));
  advance(29s);
  EXPECT_FALSE(saw_event(R"(Pulling: Pulling image "reg.test/app:1": 120.5 MB of 1.20 GB)"));
  advance(2s);
  EXPECT_TRUE(saw_event(R"(Pulling: Pulling image "reg.test/app:1": 120.5 MB of 1.20 GB)"));
  rt.progress.done = 600'000'000;
  advance(30s);
  EXPECT_TRUE(saw_event(R"(Pulling: Pulling image "reg.test/app:1": 600.0 MB of 1.20 GB)"));
}

TEST_F(pod_image, a_pull_ends_with_its_last_pod) {
  start();
  rt.slow_pulls.insert("reg.test/slow:1");
  for (const auto* name : {"a", "b"})
    create_pod(with("reg.test/slow:1", "Always"), name);
  delete_pod("a");
  advance(1s);
  EXPECT_EQ(rt.open_pulls.size(), 1U);
  delete_pod("b");
  advance(1s);
  EXPECT_TRUE(rt.open_pulls.empty());
  EXPECT_EQ(rt.count("pull"), 1);
}

TEST_F(pod_image, a_new_image_cancels_the_pull_of_the_old_one) {
  start();
  rt.slow_pulls.insert("reg.test/slow:1");
  create_pod(with("reg.test/slow:1", "Always"));
  change_pod("web", [](auto& body) { body["spec"].at("containers").at(0).at("image") = "reg.test/app:2"; });
  advance(1s);
  EXPECT_TRUE(rt.open_pulls.empty());
  EXPECT_EQ(phase(), "Running");
  EXPECT_FALSE(saw_event("Failed: Error: ErrImagePull"));
}

TEST_F(pod_image, a_pod_past_its_deadline_cancels_its_pull) {
  start();
  rt.slow_pulls.insert("reg.test/slow:1");
  create_pod(R"({"activeDeadlineSeconds":5,"containers":[{"name":"app","image":"reg.test/slow:1"}]})");
  EXPECT_EQ(rt.open_pulls.size(), 1U);
  advance(7s);
  EXPECT_TRUE(rt.open_pulls.empty());
  EXPECT_EQ(phase(), "Failed");
}

TEST_F(pod_image, a_slow_pull_times_out_only_if_another_one_waits) {
  config.pulls.pulls_max = 1;
  config.pulls.pull_timeout = 10s;
  rt.progress = {1, 2};
  start();
  rt.slow_pulls.insert("reg.test/slow:1");
  create_pod(with("reg.test/slow:1", "Always"), "slow");
  advance(20s);
  EXPECT_EQ(rt.open_pulls.size(), 1U);
  EXPECT_EQ(rt.count("pull"), 1);
  create_pod(with("reg.test/app:1", "Always"));
  advance(1min);
  EXPECT_EQ(phase(), "Running");
}

TEST_F(pod_image, images_that_are_volumes_are_pulled_and_mounted) {
  start();
  create_pod(R"({"volumes":[{"name":"m","image":{"reference":"reg.test/model:1","pullPolicy":"IfNotPresent"}},
      {"name":"unused","image":{"reference":"reg.test/other:1"}}],"containers":[{"name":"app","image":"busybox",
      "imagePullPolicy":"IfNotPresent","volumeMounts":[{"name":"m","mountPath":"/model","subPath":"weights"}]}]})");
  EXPECT_EQ(phase(), "Running");
  EXPECT_TRUE(saw_event(R"(Pulling: Pulling image "reg.test/model:1")"));
  EXPECT_EQ(rt.count("pull"), 1);
  auto& mount = rt.find("app")->config.mounts.at(0);
  EXPECT_EQ(mount.image + " " + mount.image_path + " " + mount.container_path, "reg.test/model:1 weights /model");
  EXPECT_TRUE(mount.read_only && mount.host_path.empty());
  EXPECT_EQ(rt.find("app")->config.image_ref, "sha256:busybox");
}

struct image_records : world {
  std::filesystem::path home =
      std::filesystem::temp_directory_path() / ("troupe-image-records-" + std::to_string(::getpid()));
  image_records() {
    std::filesystem::create_directories(home);
    config.pulls.registries.data_dir = home.string();
  }
  ~image_records() override { std::filesystem::remove_all(home); }
  void start_with_local_image() {
    start();
    run();
    create_pod(R"({"containers":[{"name":"app","image":"busybox","imagePullPolicy":"Never"}]})");
  }
};

TEST_F(image_records, a_node_without_the_file_allows_imported_images) {
  start_with_local_image();
  EXPECT_EQ(phase(), "Running");
  EXPECT_TRUE(problem_reasons().empty());
}

TEST_F(image_records, an_emptied_file_denies_local_images) {
  std::ofstream(home / "image-access.json").close();
  start_with_local_image();
  EXPECT_EQ(phase(), "Pending");
  EXPECT_TRUE(problem_reasons().contains("ImageAccessLost"));
}

TEST_F(image_records, an_unreadable_import_directory_is_not_taken_for_an_empty_one) {
  EXPECT_TRUE(imported_images(home));
  std::filesystem::create_symlink("import", home / "import");
  EXPECT_FALSE(imported_images(home));
}

struct broken_registry : pod_image, ::testing::WithParamInterface<std::string> {};

TEST_P(broken_registry, affects_only_its_own_pods_which_recover_or_can_be_deleted) {
  config.pulls.pull_timeout = 1min;
  start();
  for (const std::string name : {"a", "b", "c", "d", "e", "f"}) {
    const auto image = "broken.test/" + name;
    if (GetParam() == "fails") rt.pull_errors[image] = "500 Internal Server Error";
    rt.slow_pulls.insert(image);
    create_pod(with(image, "Always"), name);
  }
  create_pod(with("healthy.test/app", "Always"));
  advance(31s);
  EXPECT_EQ(phase(), "Running");
  EXPECT_LE(rt.open_pulls.size(), config.pulls.pulls_max);
  for (const auto* name : {"a", "f"}) {
    delete_pod(name);
    advance(1s);
    EXPECT_FALSE(pod(name)) << name;
  }
  rt.pull_errors.clear();
  rt.slow_pulls.clear();
  advance(90s); // The pull of e got the slot of a, and needs a timeout and a backoff.
  for (const auto* name : {"b", "c", "d", "e"})
    EXPECT_EQ(phase(name), "Running") << name;
  EXPECT_FALSE(rt.images.contains("broken.test/f"));
}

INSTANTIATE_TEST_SUITE_P(pulls, broken_registry, ::testing::Values("fails", "hangs"),
                         [](const auto& each) { return each.param; });

} // namespace
} // namespace troupe::actors::kubelet::testing
