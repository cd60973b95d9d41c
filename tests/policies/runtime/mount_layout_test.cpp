#include "policies/runtime/mounts.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::policies::oci {
namespace {

struct mount_layout_test : ::testing::Test {
  std::map<std::string, std::string> links{{"/image/run", "var/run"}, {"/image/loop", "loop"},
                                           {"/image/pts", "dev/pts"}, {"/a/root", "/"},
                                           {"/a/up", ".."},           {"/b/deep", "/x/y"}};
  mount_layout layout{"/image", [this](const std::string& path) { return links[path]; }};

  std::string add(std::string_view source, std::string_view destination) {
    const auto done = layout.add(api::json::object{{"source", source}, {"destination", destination}});
    return done ? "" : done.error().message();
  }
  void SetUp() override {
    for (const auto* path : {"/proc", "/dev", "/dev/pts", "/sys"})
      ASSERT_EQ(add("kernel", path), "");
    ASSERT_EQ(add("/a", "/v"), "");
  }
};

TEST_F(mount_layout_test, follows_the_links_of_the_image_and_of_visible_volumes) {
  EXPECT_EQ(add("/b", "/run/data/"), "");
  EXPECT_EQ(layout.resolve("/v/root/var/run/data/file").value().host_path, "/b/file");
  EXPECT_EQ(layout.resolve("/v/up/../run/data/deep").value().path, "/x/y");
  EXPECT_EQ(add("/c", "/var"), "");
  EXPECT_EQ(layout.resolve("/run/data/deep").value().host_path, "/c/run/data/deep");
}

TEST_F(mount_layout_test, accepts_the_usual_mounts_in_system_directories) {
  for (const auto* path : {"/dev/shm", "/dev/termination-log", "/proc/meminfo", "/sys/fs/cgroup", "/v/../w"})
    EXPECT_EQ(add("/b", path), "") << path;
  EXPECT_EQ(add("/dev", "/dev"), "");
}

TEST_F(mount_layout_test, rejects_each_route_to_the_root_or_a_device_directory) {
  ASSERT_EQ(add("/b", "/w"), "");
  for (const auto& [path, error] : std::map<std::string, std::string>{{"/", "replace /"},
                                                                      {"/v/root", "replace /"},
                                                                      {"/v/up/dev", "replace /dev"},
                                                                      {"/pts", "replace /dev/pts"},
                                                                      {"/proc/self/root", "through /proc/self"},
                                                                      {"/proc/net/../root", "through /proc/net/.."},
                                                                      {"/w/deep/../../dev", "replace /dev"},
                                                                      {"/w/deep/../z", "after a link"},
                                                                      {"/loop", "levels of links"},
                                                                      {std::string(5000, 'a'), "too long"}})
    EXPECT_THAT(add("/c", path), testing::EndsWith(error)) << path;
}

TEST_F(mount_layout_test, rejects_a_destination_that_json_would_change) {
  links["/a/bytes"] = "/\xff";
  EXPECT_THAT(add("/b", "/v/bytes"), testing::EndsWith("not valid UTF-8"));
}

TEST_F(mount_layout_test, the_runtime_gets_no_destination_in_a_volume) {
  const auto describe = [](const api::json::array& mounts) {
    std::vector<std::string> out;
    for (const auto& each : mounts)
      if (each.at("source") != "kernel")
        out.push_back(fmt::format("{}>{}", api::string_at(each, {"source"}), api::string_at(each, {"destination"})));
    return out;
  };
  for (const auto* path : {"/v/root/run", "/v/inner", "/v/up/v/inner/x/y", "/v-other", "/dev/shm"})
    ASSERT_EQ(add("/c", path), "");
  const auto plan = layout.plan("/trees");
  EXPECT_THAT(describe(plan.mounts),
              testing::ElementsAre("/trees/4/v>/v", "/c>/var/run", "/c>/v-other", "/c>/dev/shm"));
  ASSERT_EQ(plan.trees.size(), 1U);
  EXPECT_THAT(describe(plan.trees.at("/trees/4")), testing::ElementsAre("/a>/v", "/c>/v/inner", "/c>/v/inner/x/y"));
}

TEST_F(mount_layout_test, a_privileged_container_needs_trees_only_for_mounts_in_bidirectional_volumes) {
  const api::json::array shared{"rbind", "rshared", "rw"};
  for (const auto* path : {"/alone", "/shared", "/v/last"})
    ASSERT_TRUE(layout.add(api::json::object{{"source", "/c"}, {"destination", path}, {"options", shared}}));
  EXPECT_TRUE(layout.plan_for_bidirectional("/trees").trees.empty());
  ASSERT_EQ(add("/c", "/shared/inner"), "");
  const auto plan = layout.plan_for_bidirectional("/trees");
  ASSERT_EQ(plan.trees.size(), 1U);
  EXPECT_EQ(plan.trees.at("/trees/6").size(), 2U);
  EXPECT_EQ(plan.mounts.size(), 8U);
  EXPECT_EQ(api::json::serialize(plan.mounts.back().at("options")), R"(["rbind","rshared","rw"])");
}

} // namespace
} // namespace troupe::policies::oci
