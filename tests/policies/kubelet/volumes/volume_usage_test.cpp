#include "policies/kubelet/volumes/volume_usage.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::node {
namespace {

TEST(volume_usage, only_volumes_that_a_container_uses_remain) {
  const auto body = api::json::parse(R"({"spec":{
      "volumes":[{"name":"init"},{"name":"unused"},{"name":"device"},{"name":"env"},{"name":"debug"}],
      "initContainers":[{"volumeMounts":[{"name":"init"}]}],
      "containers":[{"volumeDevices":[{"name":"device"}],"env":[{"valueFrom":{"fileKeyRef":{"volumeName":"env"}}}]}],
      "ephemeralContainers":[{"volumeMounts":[{"name":"debug"}]}]}})");
  const auto used = without_unused_volumes(api::object::make(body.as_object()));
  EXPECT_EQ(used->spec().at("volumes"),
            api::json::parse(R"([{"name":"init"},{"name":"device"},{"name":"env"},{"name":"debug"}])"));
  EXPECT_EQ(without_unused_volumes(used), used);
}

TEST(volume_usage, a_mount_point_belongs_to_the_innermost_enclosing_volume) {
  std::vector<planned_mount> mounts;
  for (const auto* path : {"/app/", "/app-2", "/app//a/./b", "/app/a/b/c", "/app/../other", "/app/z"})
    mounts.emplace_back().mount.container_path = path;
  mounts[0].has_content = true;
  EXPECT_EQ(nested_mounts(mounts), (std::vector<nested_mount>{{0, 2, "a/b"}, {0, 5, "z"}}));
}

TEST(volume_usage, mounts_can_be_nested_through_the_link_var_run) {
  std::vector<planned_mount> mounts;
  for (const auto* path :
       {"/run/secrets", "/var/run/secrets/kubernetes.io/token", "/var/run/app", "/run/app/a", "/var/runs"})
    mounts.emplace_back().mount.container_path = path;
  mounts[0].has_content = mounts[2].has_content = true;
  EXPECT_EQ(nested_mounts(mounts), (std::vector<nested_mount>{{2, 3, "a"}, {0, 1, "kubernetes.io/token"}}));
}

TEST(volume_usage, a_mount_that_a_bidirectional_mount_already_shows_is_dropped) {
  constexpr auto both = oci::propagation::bidirectional;
  const std::vector<oci::mount_point> mounts{{"/k", "/c/", false, both}, {"/k/pods", "/c/pods", false, both},
                                             {"/k/ro", "/c/ro", true},   {"/k/ro/rw", "/c/ro/rw"},
                                             {"/k/link", "/c/link"},     {"/other", "/c/other"}};
  std::string kept;
  for (const auto& mount :
       without_redundant_mounts(mounts, [](const std::string& path) { return path == "/k/link" ? "/far" : path; }))
    kept += mount.host_path + " ";
  EXPECT_EQ(kept, "/k /k/ro /k/ro/rw /k/link /other ");
}

} // namespace
} // namespace troupe::policies::node
