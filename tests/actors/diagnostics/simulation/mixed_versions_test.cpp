#include "actors/diagnostics/simulation/world.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::simulation {
namespace {

TEST(mixed_versions, servers_and_workers_of_both_releases_learn_of_an_impaired_server) {
  constexpr std::uint64_t old_server = 2, new_server = 3, old_worker = 4, last_host = 5;
  world hosts({.shape = {.control_plane = 3, .workers = 2}});
  hosts.pass(std::chrono::seconds(10));
  hosts.install_release(old_server, /*previous=*/true);
  hosts.install_release(old_worker, /*previous=*/true);
  hosts.pass(std::chrono::seconds(5));
  for (const auto server : {old_server, new_server})
    for (const bool is_full : {true, false}) {
      hosts.set_limits(server, {.is_disk_full = is_full});
      for (std::uint64_t peer = 1; peer <= last_host; ++peer) {
        const auto knows = [&] { return hosts.at(peer)->env()->fitness()->is_peer_impaired(server) == is_full; };
        EXPECT_TRUE(peer == server || hosts.pass_until(knows, std::chrono::seconds(60))) << peer << " of " << server;
      }
    }
}

} // namespace
} // namespace troupe::actors::simulation
