#include "policies/runtime/mounts.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

std::string text(const api::json::array& mounts) {
  std::string out;
  for (auto& m : mounts)
    out += std::string(api::string_at(m, {"source"})) + ">" + std::string(api::string_at(m, {"destination"})) + " ";
  return out;
}

const api::json::value* at(const api::json::array& mounts, std::string_view destination) {
  for (auto& m : mounts)
    if (api::string_at(m, {"destination"}) == destination) return &m;
  return nullptr;
}

std::string options(const api::json::array& mounts, std::string_view destination) {
  auto* m = at(mounts, destination);
  return m ? api::json::serialize(m->at("options")) : "";
}

TEST(mounts, the_sandboxs_files_are_there_unless_the_container_brings_its_own) {
  container_config c;
  auto all = spec_mounts(c, {"/s/resolv.conf", "/s/hostname", "/s/shm"});
  EXPECT_EQ(text(all), "proc>/proc tmpfs>/dev devpts>/dev/pts mqueue>/dev/mqueue sysfs>/sys cgroup>/sys/fs/cgroup "
                       "/s/shm>/dev/shm /s/hostname>/etc/hostname /s/resolv.conf>/etc/resolv.conf ");
  c.mounts = {{"/h/r", "/etc/resolv.conf"}, {"/h/e/", "/etc/"}, {"/h/s", "/dev/shm"}};
  EXPECT_EQ(text(spec_mounts(c, {"/s/resolv.conf", "/s/hostname", "/s/shm"})),
            "proc>/proc tmpfs>/dev devpts>/dev/pts mqueue>/dev/mqueue sysfs>/sys cgroup>/sys/fs/cgroup "
            "/h/e/>/etc /h/r>/etc/resolv.conf /h/s>/dev/shm /s/hostname>/etc/hostname ");
}

TEST(mounts, parents_come_before_children) {
  container_config c;
  c.mounts = {{"/3", "/a/b/c"}, {"/1", "/a"}, {"/2", "/a/b"}, {"/1b", "/z"}};
  auto all = text(spec_mounts(c, {}));
  EXPECT_NE(all.find("/1>/a /1b>/z /2>/a/b /3>/a/b/c "), std::string::npos) << all;
}

TEST(mounts, the_spelling_of_a_path_does_not_change_the_order) {
  for (const auto* parent : {"//a/", "/a/./", "/./a", "/x/../a"}) {
    container_config c;
    c.mounts = {{"/child", "/a/c"}, {"/parent", parent}};
    const auto all = text(spec_mounts(c, {}));
    EXPECT_LT(all.find("/parent>"), all.find("/child>")) << all;
  }
}

TEST(mounts, options_follow_the_mount) {
  container_config c;
  c.mounts = {{"/1", "/ro", true}, {"/2", "/slave", false, propagation::host_to_container},
              {"/3", "/shared", false, propagation::bidirectional},
              {"/4", "/deep", true, propagation::none, read_only_below::yes}};
  auto all = spec_mounts(c, {});
  EXPECT_EQ(options(all, "/ro"), R"(["rbind","rprivate","ro"])");
  EXPECT_EQ(options(all, "/deep"), R"(["rbind","rprivate","rro"])");
  EXPECT_EQ(options(all, "/slave"), R"(["rbind","rslave","rw"])");
  EXPECT_EQ(options(all, "/shared"), R"(["rbind","rshared","rw"])");
  EXPECT_EQ(root_propagation(c.mounts), "rshared");
  EXPECT_EQ(root_propagation({}), "rslave");
}

TEST(mounts, nothing_of_an_image_is_executed) {
  container_config c;
  c.mounts = {{.host_path = "/i", .container_path = "/model", .read_only = true, .image = "model:1"}};
  EXPECT_EQ(options(spec_mounts(c, {}), "/model"), R"(["rbind","rprivate","ro","noexec","nosuid","nodev"])");
}

TEST(mounts, only_a_privileged_container_can_write_to_sysfs) {
  container_config c;
  EXPECT_EQ(options(spec_mounts(c, {}), "/sys"), R"(["nosuid","noexec","nodev","ro"])");
  c.secure.privileged = true;
  EXPECT_EQ(options(spec_mounts(c, {}), "/sys"), R"(["nosuid","noexec","nodev","rw"])");
}

TEST(mounts, the_hosts_cgroup_options_come_from_its_mount_table) {
  const std::string v1 = "tmpfs /sys/fs/cgroup tmpfs ro 0 0\ncgroup2 /sys/fs/cgroup/unified cgroup2 rw 0 0\n";
  const std::string v2 = "cgroup2 /sys/fs/cgroup cgroup2 rw,nosuid,nsdelegate,memory_recursiveprot 0 0\n";
  EXPECT_FALSE(unified_cgroup_options(v1));
  EXPECT_FALSE(unified_cgroup_options(v2 + v1));
  EXPECT_EQ(unified_cgroup_options(v1 + v2), (std::vector<std::string>{"nsdelegate", "memory_recursiveprot"}));
}

} // namespace
} // namespace troupe::policies::oci
