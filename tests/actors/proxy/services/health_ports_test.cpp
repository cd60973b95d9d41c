#include "actors/proxy/services/health_ports.hpp"
#include <filesystem>
#include <gtest/gtest.h>

namespace troupe::actors::proxy {
namespace {

TEST(health_ports, share_their_threads_and_have_a_limit) {
  const auto threads = [] { return std::ranges::distance(std::filesystem::directory_iterator("/proc/self/task")); };
  const policies::services::health_check any_port{0, 200, 1, "{}"};
  const auto before = threads();
  health_ports ports("127.0.0.1", 50);
  for (int i = 0; i < 50; ++i)
    EXPECT_TRUE(ports.set({"shop", std::to_string(i)}, any_port));
  EXPECT_TRUE(ports.open_missing());
  EXPECT_LE(threads(), before + 2);
  EXPECT_FALSE(ports.set({"shop", "late"}, any_port));
  EXPECT_TRUE(ports.set({"shop", "0"}, any_port));
  EXPECT_TRUE(ports.set({"shop", "0"}, std::nullopt));
  EXPECT_TRUE(ports.set({"shop", "late"}, any_port));
}

} // namespace
} // namespace troupe::actors::proxy
