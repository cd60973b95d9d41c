#include "actors/runtime/interface/host_logs.hpp"
#include <filesystem>
#include <gtest/gtest.h>

namespace troupe::actors::runtime {
namespace {

struct host_logs_test : testing::Test {
  const std::string dir = std::filesystem::temp_directory_path() / ("host-logs-" + std::to_string(::getpid()));
  const std::string host = dir + "/log";

  void TearDown() override { std::filesystem::remove_all(dir); }

  host_logs of(const std::string& instance) const { return host_logs(dir + "/" + instance, host); }
  /// Does what a runtime does for a container with the ID `id`, which then logs its ID.
  policies::oci::container_config run(const std::string& instance, const std::string& pod, const std::string& id) {
    policies::oci::container_config c;
    c.name = "app";
    c.labels = {{"io.kubernetes.pod.name", pod}, {"io.kubernetes.pod.namespace", "shop"}};
    c.log_path = dir + "/" + instance + "/logs/pods/shop_" + pod + "_uid/app/0.log";
    EXPECT_TRUE(of(instance).prepare(c.log_path));
    of(instance).link(c, id);
    EXPECT_TRUE(files::write(c.log_path, id));
    return c;
  }
  using names = std::vector<std::string>;
};

TEST_F(host_logs_test, a_log_is_a_file_below_the_hosts_directory_with_the_kubelets_names) {
  ASSERT_TRUE(files::make_directories(dir + "/a/logs/pods/shop_web_uid")); // The sandbox creates it first.
  const auto web = run("a", "web", "1");
  EXPECT_EQ(std::filesystem::read_symlink(host + "/containers/web_shop_app-1.log").native(),
            host + "/pods/shop_web_uid/app/0.log");
  EXPECT_FALSE(std::filesystem::is_symlink(host + "/pods/shop_web_uid"));
  EXPECT_EQ(files::read(host + "/containers/web_shop_app-1.log"), "1");
  of("a").unlink(web, "1");
  EXPECT_EQ(files::names(host + "/containers"), names{});
  EXPECT_EQ(files::read(web.log_path), "1");
}

TEST_F(host_logs_test, an_instance_removes_only_its_own_entries) {
  run("a", "web", "1");
  run("a", "job", "2");
  run("b", "db", "3");
  const auto twin = run("b", "web", "4"); // A restored copy of a cluster has pods with the same UIDs.
  EXPECT_EQ(files::read(twin.log_path), "4");
  EXPECT_FALSE(remove_pod_logs(dir + "/a/logs/pods", "shop_job_uid/../shop_web_uid"));
  EXPECT_TRUE(remove_pod_logs(dir + "/a/logs/pods", "shop_job_uid/app/0.log"));
  EXPECT_EQ(files::names(host + "/pods/shop_job_uid/app"), names{});
  EXPECT_TRUE(remove_pod_logs(dir + "/a/logs/pods", "shop_job_uid"));
  EXPECT_EQ(of("b").remove_all(), names{});
  EXPECT_EQ(files::names(host + "/pods"), names{"shop_web_uid"});
  EXPECT_EQ(files::names(host + "/containers"), names{"web_shop_app-1.log"});
  EXPECT_EQ(files::read(host + "/containers/web_shop_app-1.log"), "1");
  EXPECT_EQ(files::names(dir + "/b/logs/pods"), names{});
}

TEST_F(host_logs_test, logs_that_an_earlier_release_started_stay_in_place) {
  const auto old = dir + "/a/logs/pods/shop_web_uid/sidecar";
  ASSERT_TRUE(files::make_directories(old));
  ASSERT_TRUE(files::write(old + "/0.log", "old"));
  run("a", "web", "1");
  EXPECT_EQ(files::read(old + "/0.log"), "old");
  EXPECT_EQ(files::names(host + "/pods"), names{});
}

TEST_F(host_logs_test, containers_log_even_if_the_hosts_directory_is_emptied_or_unusable) {
  run("a", "web", "1");
  std::filesystem::remove_all(host);
  run("a", "web", "2");
  EXPECT_EQ(files::read(host + "/containers/web_shop_app-2.log"), "2");
  std::filesystem::remove_all(host);
  ASSERT_TRUE(files::write(host, ""));
  EXPECT_EQ(files::read(run("a", "db", "3").log_path), "3");
}

TEST_F(host_logs_test, the_rotated_files_of_a_run_are_removed_with_its_log) {
  run("a", "web", "1");
  const auto container = host + "/pods/shop_web_uid/app/";
  for (const auto* name : {"0.log.20260101-000000.gz", "0.log.20260101-000001", "10.log"})
    ASSERT_TRUE(files::write(container + name, ""));
  EXPECT_TRUE(remove_pod_logs(dir + "/a/logs/pods", "shop_web_uid/app/0.log"));
  EXPECT_EQ(files::names(container), names{"10.log"});
}

TEST_F(host_logs_test, the_logs_of_forgotten_runs_are_removed_with_a_later_one) {
  run("a", "web", "1");
  const auto container = host + "/pods/shop_web_uid/app/";
  for (const auto* name : {"2.log.20260101-000001", "9.log", "10.log"})
    ASSERT_TRUE(files::write(container + name, ""));
  EXPECT_TRUE(remove_pod_logs(dir + "/a/logs/pods", "shop_web_uid/app/9.log"));
  EXPECT_EQ(files::names(container), names{"10.log"});
}

} // namespace
} // namespace troupe::actors::runtime
