#include "actors/process/backup_placement.hpp"
#include "tests/tools/store/scratch.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

namespace fs = std::filesystem;

/// The host is 192.0.2.1, and has the disks sda and sdb. Its root file system is on sda1.
struct backup_placement_test : testing::Test {
  using loss = policies::cluster::survived_loss;

  backup_placement_test() {
    host.sysfs = dir / "sys";
    host.mountinfo = dir / "mountinfo";
    host.own_addresses = [] { return std::vector<text::ip_address>(1, text::parse_ip("192.0.2.1").value()); };
    host.resolve = [](const std::string& name) {
      return std::vector<text::ip_address>(name == "nas" ? 1U : 0U, text::parse_ip("192.0.2.9").value());
    };
    put("mountinfo", "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n");
    for (const auto* name : {"sda/device", "sda/sda1/partition", "sda/sda2/partition", "sdb/device"})
      put(std::string("sys/") + name, "");
    link("dev/block/8:1", "sda/sda1");
    link("dev/block/8:2", "sda/sda2");
    link("dev/block/8:16", "sdb");
  }
  void put(const std::string& name, const std::string& content) const {
    fs::create_directories(fs::path(dir / name).parent_path());
    std::ofstream(dir / name, std::ios::app) << content;
  }
  void link(const std::string& name, const std::string& target) const {
    const fs::path root = host.sysfs;
    fs::create_directories((root / name).parent_path());
    fs::create_directories(root / target);
    fs::create_symlink(root / target, root / name);
  }
  /// Adds a line to the mount table, and returns the mount point.
  std::string mounted(const std::string& device, const std::string& details, const std::string& name = "") {
    ++last_id;
    auto path = (fs::canonical(dir.path) / (name.empty() ? std::to_string(last_id) : name)).string();
    fs::create_directories(path);
    put("mountinfo", fmt::format("{} 1 {} / {} rw shared:1 - {}\n", last_id, device, path, details));
    return path;
  }
  loss survives(const std::string& path) const { return directory_survives(path + "/a/b", dir / "data", host); }

  tools::store::test::scratch dir;
  placement_host host;
  int last_id = 1;
};

TEST_F(backup_placement_test, finds_a_share_that_is_not_mounted) {
  host.fstab = dir / "fstab";
  const auto root = fs::canonical(dir.path).string();
  EXPECT_FALSE(is_below_missing_mount(root + "/my share", host));
  put("fstab",
      fmt::format("/dev/sda1 / ext4 defaults\n# nas:/old {0}/old nfs\nnas:/b {0}/my\\040share/ nfs rw\n", root));
  EXPECT_TRUE(is_below_missing_mount(root + "/my share", host));
  EXPECT_TRUE(is_below_missing_mount(root + "/my share/backups", host));
  EXPECT_FALSE(is_below_missing_mount(root + "/my shares", host));
  EXPECT_FALSE(is_below_missing_mount(root + "/old", host));
  put("mountinfo", fmt::format("2 1 0:50 / {}/my\\040share rw - nfs nas:/b rw\n", root));
  EXPECT_FALSE(is_below_missing_mount(root + "/my share/backups", host));
}

TEST_F(backup_placement_test, classifies_file_systems) {
  const auto check = [&](const char* device, const char* details, loss for_local_data, loss for_remote_data) {
    const auto path = mounted(device, details);
    EXPECT_EQ(survives(path), for_local_data) << details;
    EXPECT_EQ(directory_survives(path, "", host), for_remote_data) << details;
  };
  check("8:1", "ext4 /dev/sda1 rw", loss::nothing, loss::host);
  check("8:2", "ext4 /dev/sda2 rw", loss::nothing, loss::host);
  check("8:16", "xfs /dev/sdb rw", loss::disk, loss::host);
  check("0:9", "tmpfs tmpfs rw", loss::nothing, loss::nothing);
  check("0:9", "zfs tank/a rw", loss::unknown, loss::host);
  for (const auto* remote :
       {"nfs4 nas:/a rw,clientaddr=192.0.2.1,addr=192.0.2.9", "cifs //nas/a addr=192.0.2.9", "fuse.sshfs me@nas:/a rw",
        "ceph 192.0.2.8:6789,[2001:db8::1]:6789:/ rw", "ceph me@id.fs=/ mon_addr=192.0.2.8:6789"})
    check("0:9", remote, loss::host, loss::host);
  for (const auto* unclear :
       {"nfs me:/a addr=192.0.2.1", "nfs me:/a addr=::1", "fuse.sshfs alias: rw", "ceph 192.0.2.8,192.0.2.1:/ rw",
        "virtiofs share rw", "fuse.rclone nas: rw", "overlay overlay upperdir=/no/such/path"})
    check("0:9", unclear, loss::unknown, loss::unknown);
}

TEST_F(backup_placement_test, traces_stacked_devices_to_their_disks) {
  link("dev/block/253:0", "dm-0");
  link("dm-0/slaves/md0", "md0");
  link("md0/slaves/sdb", "sdb");
  link("fs/btrfs/id/devices/sdb", "sdb");
  const auto volume = mounted("253:0", "ext4 /dev/dm-0 rw");
  link("dev/block/7:0", "loop0");
  put("sys/loop0/loop/backing_file", volume + "\n");
  const std::vector<std::string> paths{volume, mounted("7:0", "ext4 /dev/loop0 rw"),
                                       mounted("0:8", "btrfs /dev/sdb rw"),
                                       mounted("0:9", "overlay overlay upperdir=" + volume)};
  for (const auto& path : paths)
    EXPECT_EQ(survives(path), loss::disk) << path;
  link("md0/slaves/sda2", "sda/sda2");
  link("fs/btrfs/id/devices/sda2", "sda/sda2");
  for (const auto& path : paths)
    EXPECT_EQ(survives(path), loss::nothing) << path;
}

TEST_F(backup_placement_test, follows_links_and_ignores_hidden_mounts) {
  const auto disk = mounted("8:16", "xfs /dev/sdb rw", "mnt/disk");
  fs::create_symlink(dir.path, disk + "/back");
  fs::create_symlink(dir / "missing", disk + "/dangling");
  EXPECT_EQ(survives(disk + "/back"), loss::nothing);
  EXPECT_EQ(survives(disk + "/dangling"), loss::unknown);
  mounted("8:2", "ext4 /dev/sda2 rw", "mnt");
  EXPECT_EQ(survives(disk), loss::nothing);
}

TEST_F(backup_placement_test, considers_the_pool_or_server_of_the_data) {
  const auto pool = mounted("0:6", "zfs tank/a rw"), share = mounted("0:7", "nfs nas:/a addr=192.0.2.9");
  EXPECT_EQ(directory_survives(mounted("0:8", "zfs tank/b rw"), pool, host), loss::nothing);
  EXPECT_EQ(directory_survives(dir.path, pool, host), loss::unknown);
  EXPECT_EQ(directory_survives(mounted("0:9", "nfs nas:/b addr=192.0.2.9"), share, host), loss::unknown);
}

TEST_F(backup_placement_test, a_bucket_must_be_outside_the_host_and_the_cluster) {
  const std::string cidrs = "10.244.0.0/16,fd00::/64";
  for (const auto* url : {"http://127.0.0.1:9000", "http://[::ffff:192.0.2.1]", "http://10.244.1.2", "http://[fd00::5]",
                          "http://minio.default.svc", ""})
    EXPECT_EQ(bucket_survives(url, "/data", {}, cidrs, host), loss::unknown) << url;
  EXPECT_EQ(bucket_survives("https://nas", "/data", {}, cidrs, host), loss::host);
  EXPECT_EQ(bucket_survives("https://nas", "", {"192.0.2.9"}, cidrs, host), loss::unknown);
  EXPECT_EQ(bucket_survives("https://192.0.2.1", "", {"192.0.2.9"}, cidrs, host), loss::host);
}

} // namespace
} // namespace troupe::actors::cluster
