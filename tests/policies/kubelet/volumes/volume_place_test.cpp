#include "policies/kubelet/volumes/volume_place.hpp"
#include "policies/kubelet/volumes/volume_usage.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

const auto pod = make_pod(
    R"({"containers":[],"volumes":[{"name":"c","configMap":{"name":"x"}},{"name":"s","secret":{"secretName":"x"}},
  {"name":"e","emptyDir":{}},{"name":"m","emptyDir":{"medium":"Memory","sizeLimit":"1Mi"}},{"name":"h",
      "hostPath":{"path":"/srv","type":"Directory"}}]})");
const auto nothing = [](std::string_view) { return std::optional<std::string_view>{}; };

TEST(volume_place, each_volume_has_its_place_below_the_pod) {
  auto p = *volume_places(*pod, pod_directory("/d/pods", *pod));
  ASSERT_EQ(p.size(), 5u);
  EXPECT_EQ(p[0].path, "/d/pods/u1/volumes/kubernetes.io~configmap/c");
  EXPECT_FALSE(p[0].in_memory);
  EXPECT_TRUE(p[1].in_memory) << "secrets do not reach a disk";
  EXPECT_EQ(p[2].kind, volume_kind::empty);
  EXPECT_EQ(p[3].kind, volume_kind::memory);
  EXPECT_EQ(p[3].size_limit, 1 << 20);
  EXPECT_EQ(p[4].path, "/srv");
  EXPECT_FALSE(volume_places(*make_pod(R"({"containers":[],"volumes":[{"name":"n","fc":{}}]})"), "/p"));
}

TEST(volume_place, mounts) {
  auto places = *volume_places(*pod, "/p");
  auto c = parse_object(
      R"x({"name":"app","volumeMounts":[{"name":"c","mountPath":"/c"},{"name":"h","mountPath":"data","readOnly":true,
      "mountPropagation":"HostToContainer"},
    {"name":"e","mountPath":"/e","subPathExpr":"logs/$(POD)"}]})x");
  auto m = *volume_mounts(
      c, places, [](std::string_view n) { return n == "POD" ? std::optional<std::string_view>("web") : std::nullopt; });
  EXPECT_TRUE(m[0].mount.read_only) << "containers cannot change what the kubelet writes";
  EXPECT_EQ(m[1].mount.container_path, "/data");
  EXPECT_EQ(m[1].mount.host_path, "/srv");
  EXPECT_EQ(m[1].mount.spread, oci::propagation::host_to_container);
  EXPECT_EQ(m[2].sub_path, "logs/web");
  EXPECT_FALSE(m[2].mount.read_only);
  EXPECT_FALSE(volume_mounts(c, places, nothing)) << "an unknown variable in subPathExpr";
  EXPECT_FALSE(volume_mounts(c, places, [](std::string_view) { return std::optional<std::string_view>(""); }));
  EXPECT_FALSE(volume_mounts(parse_object(R"({"volumeMounts":[{"name":"none","mountPath":"/x"}]})"), places, nothing));
  EXPECT_FALSE(volume_mounts(parse_object(R"({"volumeMounts":[{"name":"e","mountPath":"/x","subPath":"../../etc"}]})"),
                             places, nothing));
}

TEST(volume_place, images_are_left_to_the_runtime) {
  auto with_image = make_pod(R"({"volumes":[{"name":"m","image":{"reference":"model:1"}}]})");
  auto places = *volume_places(*with_image, "/p");
  auto c = parse_object(R"({"volumeMounts":[{"name":"m","mountPath":"/a"},{"name":"m","mountPath":"/b","subPath":"x/y"}]})");
  auto mounts = *volume_mounts(c, places, nothing);
  EXPECT_EQ(mounts.at(0).mount.image + mounts[0].mount.image_path, "model:1");
  EXPECT_EQ(mounts.at(1).mount.image_path, "x/y");
  for (auto& m : mounts)
    EXPECT_TRUE(m.mount.read_only && m.mount.host_path.empty() && m.sub_path.empty());
}

TEST(volume_place, sub_paths_stay_inside) {
  for (auto good : {"", "a", "a/b", "..a", "a/..b"}) EXPECT_TRUE(is_safe_sub_path(good)) << good;
  for (auto bad : {"/a", "..", "a/../b", "a/.."}) EXPECT_FALSE(is_safe_sub_path(bad)) << bad;
}

TEST(volume_paths, a_nul_byte_cannot_hide_a_parent_directory) {
  const auto path = std::string("a/..") + '\0' + "/b";
  EXPECT_FALSE(is_safe_sub_path(path));
  EXPECT_EQ(check_content_path(clean_path(path)).error().message(), "invalid path: must not contain a NUL byte");
}

TEST(volume_place, host_paths_are_checked_by_type) {
  EXPECT_TRUE(check_host_path_type("/x", "", ""));
  EXPECT_TRUE(check_host_path_type("/x", "Directory", "Directory"));
  EXPECT_TRUE(check_host_path_type("/x", "DirectoryOrCreate", ""));
  EXPECT_EQ(check_host_path_type("/x", "Directory", "").error().message(),
            "hostPath type check failed: /x is not a directory");
  EXPECT_EQ(check_host_path_type("/x", "FileOrCreate", "Directory").error().message(),
            "hostPath type check failed: /x is not a file");
  EXPECT_EQ(check_host_path_type("/x", "Socket", "File").error().message(),
            "hostPath type check failed: /x is not a socket file");
}

TEST(volume_place, logs_lie_by_pod_container_and_attempt) {
  EXPECT_EQ(log_file("/l", *pod, "app", 2), "/l/default_web_u1/app/2.log");
}

} // namespace
} // namespace troupe::policies::node
