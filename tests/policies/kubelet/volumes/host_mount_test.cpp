#include "policies/kubelet/volumes/host_mount.hpp"
#include <fmt/ranges.h>
#include <gtest/gtest.h>

namespace troupe::policies::volumes {
namespace {

api::object_ptr volume_with(std::string_view spec) {
  return api::object::make({{"metadata", api::json::object{{"name", "v"}}}, {"spec", api::json::parse(spec)}});
}
std::string line_of(const command_line& words) { return fmt::format("{}", fmt::join(words.words(), " ")); }

TEST(host_mount, a_share_is_mounted_with_the_options_of_its_volume) {
  auto share =
      volume_with(R"({"nfs":{"server":"files.test","path":"/a b"},"mountOptions":["vers=4.1","hard","hard"]})");
  EXPECT_EQ(line_of(share_command(*share, false, "/v")), "mount -t nfs -o hard,vers=4.1 files.test:/a b /v");
  EXPECT_EQ(share_command(*share, false, "/v").words().size(), 7U);
  auto six = volume_with(R"({"nfs":{"server":"fd00::1","path":"/","readOnly":true}})");
  EXPECT_EQ(line_of(share_command(*six, false, "/v")), "mount -t nfs -o ro [fd00::1]:/ /v");
  EXPECT_EQ(line_of(share_command(*volume_with(R"({"nfs":{"server":"a","path":"/"}})"), true, "/v")),
            "mount -t nfs -o ro a:/ /v");
}

TEST(host_mount, says_what_was_tried) {
  const command_line tried{"mount", "-t", "nfs", "a:/x", "/v"};
  EXPECT_EQ(mount_problem(tried, {32, false, "mount.nfs: Connection refused"}),
            "mount failed: exit status 32\nMounting command: mount\nMounting arguments: -t nfs a:/x /v\nOutput: "
            "mount.nfs: Connection refused");
  EXPECT_EQ(mount_problem(tried, {-1, false, "exec: \"mount\": executable file not found in $PATH"}),
            "mount failed: exec: \"mount\": executable file not found in $PATH");
  EXPECT_EQ(mount_problem(tried, {137, true, ""}).substr(0, 24), "mount failed: timed out\n");
}

TEST(host_mount, a_raw_disk_of_the_node_needs_none) {
  EXPECT_TRUE(is_mounted_by_host(*volume_with(R"({"local":{"path":"/x"}})")));
  EXPECT_FALSE(is_mounted_by_host(*volume_with(R"({"local":{"path":"/x"},"volumeMode":"Block"})")));
  EXPECT_FALSE(is_mounted_by_host(*volume_with(R"({"hostPath":{"path":"/x"}})")));
  EXPECT_TRUE(is_mounted_by_host(*volume_with(R"({"iscsi":{},"volumeMode":"Block"})")));
}

} // namespace
} // namespace troupe::policies::volumes
