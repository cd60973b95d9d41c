#include "policies/kubelet/volumes/volume_place.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

const claimed_places block_places{
    {"disk", {"/dev/sdb", false, true}}, {"old", {"/dev/sdc", true, true}}, {"files", {"/srv/files", false, false}}};

TEST(volume_device, a_container_gets_the_devices_that_it_names) {
  auto found = volume_devices(parse_object(R"({"name":"app","volumeDevices":[{"name":"disk","devicePath":"/dev/xvda"},
    {"name":"old","devicePath":"/dev/xvdb"}]})"),
                              block_places);
  ASSERT_TRUE(found) << found.error();
  ASSERT_EQ(found->size(), 2U);
  EXPECT_EQ(found->front().host_path, "/dev/sdb");
  EXPECT_EQ(found->front().container_path, "/dev/xvda");
  EXPECT_EQ(found->front().permissions, "rwm");
  EXPECT_EQ(found->back().permissions, "r") << "the claim is used read-only";
  EXPECT_TRUE(volume_devices(parse_object(R"({"name":"app"})"), block_places)->empty());
}

TEST(volume_device, says_what_is_wrong) {
  auto why = [](std::string_view device) {
    auto found =
        volume_devices(parse_object(R"({"name":"app","volumeDevices":[)" + std::string(device) + "]}"), block_places);
    return found ? std::string() : found.error().message();
  };
  EXPECT_EQ(why(R"({"name":"files","devicePath":"/dev/x"})"),
            "cannot find volume \"files\" to pass into container \"app\"");
  EXPECT_EQ(why(R"({"name":"disk","devicePath":"xvda"})"), "error DevicePath `xvda` must be an absolute path");
}

} // namespace
} // namespace troupe::policies::node
