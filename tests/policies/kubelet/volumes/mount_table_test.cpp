#include "policies/kubelet/volumes/host_mount.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::volumes {
namespace {

constexpr std::string_view kernel_table =
    "22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw\n"
    "30 22 0:40 / /d/pods/u1/volumes/kubernetes.io~nfs/a\\040b rw shared:2 master:3 - nfs4 s:/ rw,addr=10.0.0.1\n"
    "31 22 0:40 /sub /d/pods/u1/containers/app/0.subpaths/0 rw - nfs4 s:/ rw\n"
    "32 22 7:0 / /d/pods/u1/volumes/kubernetes.io~iscsi/disk rw - ext4 /dev/sdb rw\n"
    "33 22 0:41 / /d/pods/u1/volumes/kubernetes.io~secret/s rw - tmpfs tmpfs rw\n"
    "34 22 0:40 / /d/pods/u10/volumes/kubernetes.io~nfs/x rw - nfs4 s:/ rw\n"
    "half a line";

TEST(mount_table, has_paths_types_and_devices) {
  auto all = parse_mount_table(kernel_table);
  ASSERT_EQ(all.size(), 6U);
  EXPECT_EQ(all[1].path, "/d/pods/u1/volumes/kubernetes.io~nfs/a b");
  EXPECT_EQ(all[1].type, "nfs4");
  EXPECT_EQ(all[3].device, "7:0");
}

TEST(mount_table, tells_what_a_pod_has_to_give_back) {
  using paths = std::vector<std::string>;
  EXPECT_EQ(mounts_of_pod(parse_mount_table(kernel_table), "/d/pods/u1"),
            (paths{"/d/pods/u1/volumes/kubernetes.io~iscsi/disk", "/d/pods/u1/containers/app/0.subpaths/0",
                   "/d/pods/u1/volumes/kubernetes.io~nfs/a b"}))
      << "the last one first, and nothing of other pods or plugins";
}

TEST(mount_table, the_sub_paths_of_a_disk_are_unmounted_before_it) {
  const std::vector<std::string> paths{"/p/volumes/kubernetes.io~iscsi/v", "/p/containers/c/subpaths/0",
                                       "/p/containers/c/subpaths/1"};
  std::vector<mount_entry> all;
  for (const auto& path : paths) {
    all.emplace_back().path = path;
    all.back().device = path == paths[2] ? "8:1" : "8:16";
  }
  EXPECT_EQ(mounts_of_pod(all, "/p"), (std::vector{paths[1], paths[0]}));
}

} // namespace
} // namespace troupe::policies::volumes
