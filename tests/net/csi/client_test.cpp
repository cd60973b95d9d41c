#include "net/csi/client.hpp"
#include "tests/support/csi/driver.hpp"
#include <filesystem>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::net::csi {
namespace {

TEST(csi_client, says_in_the_driver_s_words_what_failed) {
  auto home = std::filesystem::temp_directory_path() / ("troupe-csi-client-" + std::to_string(::getpid()));
  std::filesystem::create_directories(home);
  client one(home.string() + "/csi.sock");
  auto early = one.call(v1::NodeGetInfoRequest{});
  ASSERT_FALSE(early);
  EXPECT_TRUE(early.error().message().starts_with("rpc error: code = Unavailable desc = ")) << early.error();
  EXPECT_EQ(early.error().code(), error_code::unavailable);
  {
    support::csi_driver driver({.name = "d", .node_id = "n7", .home = home, .registry = home / "doors"});
    client late("unix://" + home.string() + "/csi.sock");
    auto info = late.call(v1::NodeGetInfoRequest{});
    ASSERT_TRUE(info) << info.error();
    EXPECT_EQ(info->node_id(), "n7");
    driver.fail("unstage", "busy");
    EXPECT_EQ(late.call(v1::NodeUnstageVolumeRequest{}).error().message(), "rpc error: code = Internal desc = busy");
  }
  std::filesystem::remove_all(home);
}

} // namespace
} // namespace troupe::net::csi
