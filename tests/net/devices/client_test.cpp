#include "net/devices/client.hpp"
#include "net/devices/socket_server.hpp"
#include "tests/support/devices/plugin.hpp"
#include <filesystem>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::net::devices {
namespace {

TEST(device_client, a_plugin_registers_lists_and_allocates) {
  auto dir = std::filesystem::temp_directory_path() / ("troupe-dc-" + std::to_string(::getpid()));
  std::filesystem::create_directories(dir);
  std::string endpoint;
  const auto on_register = [&](const std::string& bytes, const socket_server::responder& respond) {
    ::v1beta1::RegisterRequest r;
    ASSERT_TRUE(r.ParseFromString(bytes));
    endpoint = r.endpoint();
    if (r.resource_name() == "example.com/thing") return respond("");
    respond(tl::unexpected(rpc::status{rpc::code::unknown, "no such thing"}));
  };
  auto entrance = socket_server::open(dir / "kubelet.sock", {{"/v1beta1.Registration/Register", on_register}});
  ASSERT_TRUE(entrance) << entrance.error();
  {
    support::device_plugin odd({.resource = "example.com/other", .directory = dir.string(), .home = ""}, {});
    EXPECT_EQ(odd.join(), "no such thing");
  }
  support::device_plugin plugin({.resource = "example.com/thing", .directory = dir.string(), .home = ""},
                                {{"a", true}, {"b", false}});
  ASSERT_EQ(plugin.join(), "");
  client c((dir / endpoint).string());
  int healthy = 0;
  c.watch([&](const v1beta1::ListAndWatchResponse& list) {
    for (auto& d : list.devices())
      healthy += d.health() == "Healthy";
    c.stop();
    throw std::runtime_error("an exception must not leave the thread that watches");
  });
  EXPECT_EQ(healthy, 1);
  v1beta1::AllocateRequest ask;
  ask.add_container_requests()->add_devices_ids("a");
  auto got = c.call(ask);
  ASSERT_TRUE(got) << got.error();
  EXPECT_EQ(got->container_responses(0).envs().at("DEVICE_a"), "yes");
  std::filesystem::remove_all(dir);
}

} // namespace
} // namespace troupe::net::devices
