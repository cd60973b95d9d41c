#include "actors/kubelet/manifests.hpp"
#include "tests/actors/kubelet/world.hpp"
#include <caf/send.hpp>
#include <filesystem>
#include <fstream>
#include <unistd.h>

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;

struct static_pods : world {
  std::filesystem::path home =
      std::filesystem::temp_directory_path() / ("troupe-manifests-" + std::to_string(::getpid()));
  static_pods() { std::filesystem::create_directories(home); }
  ~static_pods() override { std::filesystem::remove_all(home); }

  void follow() {
    config.manifests = sys.spawn(manifests, manifests_config{.path = home.string(), .node = "n1"});
    actors.push_back(caf::actor_cast<caf::actor>(config.manifests));
    start();
    run();
  }
  /// Restarts the kubelet and the reader of the manifests, which forgets their last valid content.
  void restart_process() {
    kill_agent();
    caf::anon_send_exit(config.manifests, caf::exit_reason::kill);
    follow();
    advance(60s);
  }
  void write(const std::string& image = "busybox", const std::string& file = "web.yaml") {
    std::ofstream(home / file) << "apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec:\n  containers:\n"
                               << "  - {name: app, image: '" << image << "', imagePullPolicy: IfNotPresent}\n";
  }
};

TEST_F(static_pods, a_file_is_a_pod_that_the_api_shows) {
  write();
  follow();
  ASSERT_EQ(phase("web-n1"), "Running");
  auto mirror = pod("web-n1");
  EXPECT_EQ(api::string_at(mirror->annotations(), {"kubernetes.io/config.mirror"}),
            api::string_at(mirror->annotations(), {"kubernetes.io/config.hash"}));
  EXPECT_EQ(api::string_at(mirror->annotations(), {"kubernetes.io/config.source"}), "file");
  EXPECT_EQ(condition("Ready", "web-n1"), "True");
  EXPECT_EQ(rt.count("start"), 1) << "the mirror is none that runs";

  delete_pod("web-n1");
  EXPECT_EQ(phase("web-n1"), "gone");
  advance(1s);
  EXPECT_EQ(phase("web-n1"), "Running") << "it comes back";
  EXPECT_FALSE(pod("web-n1")->deleting());
  EXPECT_EQ(rt.count("start"), 1) << "and nothing has happened to the containers";

  rt.images.insert("busybox:2");
  write("busybox:2");
  advance(60s);
  EXPECT_EQ(rt.find("app")->config.image, "busybox:2");
  EXPECT_EQ(phase("web-n1"), "Running");
  EXPECT_NE(api::string_at(pod("web-n1")->annotations(), {"kubernetes.io/config.hash"}),
            api::string_at(mirror->annotations(), {"kubernetes.io/config.hash"}));

  std::ofstream(home / "web.yaml") << "apiVersion: v1\nkind: Po";
  advance(60s);
  EXPECT_EQ(phase("web-n1"), "Running") << "half a file ends nothing";
  EXPECT_TRUE(problem_reasons().contains("StaticPodInvalid"));
  std::filesystem::remove(home / "web.yaml");
  advance(60s);
  EXPECT_EQ(phase("web-n1"), "gone");
  EXPECT_TRUE(rt.sandboxes.empty());
  EXPECT_TRUE(problem_reasons().empty());
}

TEST_F(static_pods, a_mirror_stays_while_the_next_process_looks_for_its_pod) {
  write();
  follow();
  kill_agent();
  rt.lists = false;
  start();
  run();
  rt.lists = true;
  advance(60s);
  EXPECT_EQ(phase("web-n1"), "Running");
  EXPECT_EQ(cluster.count(apiserver::verb::remove, "pods"), 0);
}

TEST_F(static_pods, they_need_no_api_server) {
  caf::anon_send_exit(dir, caf::exit_reason::kill);
  dir = sys.spawn(directory::directory); // Nobody is in this one.
  write();
  follow();
  EXPECT_EQ(rt.count("start"), 1);
  rt.end(*rt.find("app"), 1);
  run();
  EXPECT_EQ(rt.count("start"), 2);
  kill_agent();
  start();
  run();
  EXPECT_EQ(rt.count("start"), 2) << "the next process finds it";
  rt.end(*rt.find("app"), 1);
  advance(30s);
  EXPECT_EQ(rt.count("start"), 3);
}

TEST_F(static_pods, mirrors_of_pods_that_no_file_describes_go) {
  cluster.put("pods",
              api::json::parse(R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"old-n1","namespace":"default",
      "uid":"u-old","annotations":{"kubernetes.io/config.mirror":"x"}},"spec":{"nodeName":"n1","containers":[]}})")
                  .as_object());
  create_pod();
  follow();
  EXPECT_EQ(phase("old-n1"), "gone");
  EXPECT_EQ(phase(), "Running");
}

TEST_F(static_pods, an_unreadable_directory_stops_no_pod) {
  write();
  follow();
  std::filesystem::remove_all(home);
  std::filesystem::create_symlink(home, home);
  advance(60s);
  EXPECT_EQ(phase("web-n1"), "Running");
  EXPECT_TRUE(problem_reasons().contains("StaticPodsUnreadable"));
  std::filesystem::remove(home);
}

TEST_F(static_pods, a_directory_that_is_unreadable_at_startup_stops_no_pod) {
  write();
  follow();
  std::filesystem::remove_all(home);
  std::filesystem::create_symlink(home, home);
  restart_process();
  EXPECT_EQ(rt.sandboxes.size(), 1u);
  EXPECT_EQ(phase("web-n1"), "Running");
  std::filesystem::remove(home);
  std::filesystem::create_directory(home);
  write();
  advance(5s);
  EXPECT_EQ(rt.count("start"), 1);
  EXPECT_TRUE(problem_reasons().empty());
  rt.end(*rt.find("app"), 1);
  advance(30s);
  EXPECT_EQ(rt.count("start"), 2) << "the pod was adopted";
}

TEST_F(static_pods, a_file_that_is_damaged_at_startup_keeps_its_pod_until_it_is_removed) {
  write();
  follow();
  std::ofstream(home / "web.yaml") << "kind: Po";
  restart_process();
  EXPECT_EQ(rt.sandboxes.size(), 1u);
  create_pod();
  EXPECT_EQ(phase(), "Running");
  std::filesystem::remove(home / "web.yaml");
  advance(5s);
  EXPECT_EQ(rt.sandboxes.size(), 1u);
  EXPECT_EQ(phase("web-n1"), "gone");
}

TEST_F(static_pods, a_damaged_file_does_not_keep_the_old_version_of_another_pod) {
  write();
  follow();
  std::ofstream(home / "other.yaml") << "kind: Po";
  write("busybox:2");
  restart_process();
  EXPECT_EQ(rt.sandboxes.size(), 1u);
  EXPECT_EQ(rt.find("app")->config.image, "busybox:2");
}

TEST_F(static_pods, a_user_namespace_with_the_host_network_never_reaches_admission) {
  write();
  std::ofstream(home / "web.yaml", std::ios::app) << "  hostNetwork: true\n  hostUsers: false\n";
  follow();
  advance(5s);
  EXPECT_TRUE(rt.sandboxes.empty());
  EXPECT_TRUE(problem_reasons().contains("StaticPodInvalid"));
}

TEST_F(static_pods, a_duplicate_is_reported_until_it_is_removed) {
  write();
  write("busybox", "web2.yaml");
  follow();
  EXPECT_TRUE(problem_reasons().contains("StaticPodDuplicated"));
  std::filesystem::remove(home / "web2.yaml");
  advance(2s);
  EXPECT_TRUE(problem_reasons().empty());
}

TEST_F(static_pods, a_runtime_that_cannot_list_is_reported_until_it_can) {
  rt.lists = false;
  follow();
  advance(90s);
  EXPECT_TRUE(problem_reasons().contains("ContainersNotListed"));
  rt.lists = true;
  advance(60s);
  EXPECT_TRUE(problem_reasons().empty());
}

TEST_F(static_pods, a_pod_that_an_older_api_server_lets_become_a_mirror_is_stopped) {
  create_pod();
  follow();
  ASSERT_EQ(phase(), "Running");
  change_pod("web", [](api::json::object& body) {
    api::set_at(body, {"metadata", "annotations", "kubernetes.io/config.mirror"}, "x");
  });
  advance(60s);
  EXPECT_EQ(phase(), "gone");
  EXPECT_TRUE(rt.sandboxes.empty());
}

} // namespace
} // namespace troupe::actors::kubelet::testing
