#include "net/devices/client.hpp"
#include "net/devices/socket_server.hpp"
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::net::devices {
namespace {

TEST(socket_server_stream, ends_when_the_client_is_too_far_behind) {
  v1beta1::ListAndWatchResponse large;
  large.add_devices()->set_health(std::string(std::size_t{1} << 20, 'x'));
  // Nothing is written while this runs on the server's thread.
  const auto flood = [&](const std::shared_ptr<socket_server::stream>& out) {
    for (int i = 0; i < 12; ++i)
      out->send({large.SerializeAsString()});
    out->finish({});
  };
  const auto path = testing::TempDir() + "troupe-stream-" + std::to_string(::getpid());
  const auto server = socket_server::open(path, {{"/v1beta1.DevicePlugin/ListAndWatch", {}, flood}});
  ASSERT_TRUE(server) << server.error();
  int received = 0;
  EXPECT_EQ(client(path).watch([&](const auto&) { ++received; }),
            "rpc error: code = ResourceExhausted desc = the client reads the stream too slowly");
  EXPECT_EQ(received, 8);
}

} // namespace
} // namespace troupe::net::devices
