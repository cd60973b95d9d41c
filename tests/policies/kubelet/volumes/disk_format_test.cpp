#include "policies/kubelet/volumes/disk_format.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::volumes {
namespace {

TEST(disk_format, only_a_disk_with_nothing_on_it_is_empty) {
  EXPECT_EQ(format_in(""), "");
  EXPECT_EQ(format_in("DEVNAME=/dev/sdb\nTYPE=xfs\n"), "xfs");
  EXPECT_EQ(format_in("DEVNAME=/dev/sdb\nPTTYPE=gpt\n"), "unknown data, probably partitions");
  EXPECT_EQ(format_in("PTTYPE=dos\nTYPE=vfat"), "vfat");
}

TEST(disk_format, formats_without_questions) {
  EXPECT_EQ(format_command("ext4", "/dev/sdb"), (command_line{"mkfs.ext4", "-F", "-m0", "/dev/sdb"}));
  EXPECT_EQ(format_command("xfs", "/dev/sdb"), (command_line{"mkfs.xfs", "-f", "/dev/sdb"}));
}

TEST(disk_format, a_check_may_have_mended_something) {
  for (int fine : {0, 1, 2, 3, 8, -1, 137})
    EXPECT_FALSE(is_broken(fine)) << fine;
  EXPECT_TRUE(is_broken(4));
  EXPECT_TRUE(is_broken(5));
}

TEST(disk_format, each_file_system_has_its_own_tool_to_grow) {
  EXPECT_EQ(grow_command("ext4", "/dev/sdb", "/mnt"), (command_line{"resize2fs", "/dev/sdb"}));
  EXPECT_EQ(grow_command("xfs", "/dev/sdb", "/mnt"), (command_line{"xfs_growfs", "-d", "/mnt"}));
  EXPECT_TRUE(grow_command("vfat", "/dev/sdb", "/mnt").empty());
}

TEST(disk_format, a_file_system_type_names_no_other_program) {
  for (const auto* type : {"ext4", "xfs", "ntfs-3g"})
    EXPECT_TRUE(is_disk_file_system(type)) << type;
  for (const auto* type : {"", "fuse.sh", "fuseblk", "ext4,nfs", "../sh"})
    EXPECT_FALSE(is_disk_file_system(type)) << type;
}

} // namespace
} // namespace troupe::policies::volumes
