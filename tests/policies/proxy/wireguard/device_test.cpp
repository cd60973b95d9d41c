#include "policies/proxy/wireguard/mesh.hpp"
#include "policies/text/strings.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::wireguard {
namespace {

TEST(wireguard_device, only_peers_that_differ_from_the_dump_are_changed) {
  const auto state = parse_dump("private\tpublic\t6441\toff\n"
                                "a\t(none)\t192.0.2.1:999\t10.244.1.0/32,10.244.1.0/24\t17\t300\t400\t25\n"
                                "b\t(none)\t(none)\t(none)\t0\t0\t0\toff");
  EXPECT_EQ(state.public_key, "public");
  EXPECT_EQ(state.port, 6441);
  EXPECT_EQ(state.peers.at("a").received_bytes, 300u);
  const peer_map wanted{{"a", {"", {{0x0af40100, 24}, {0x0af40100, 32}}}},
                        {"c", {"192.0.2.3:6441", {{0x0af40300, 24}}}}};
  EXPECT_EQ(text::join(peer_changes(state.peers, wanted), " "),
            "peer b remove peer c persistent-keepalive 25 allowed-ips 10.244.3.0/24 endpoint 192.0.2.3:6441");
}

} // namespace
} // namespace troupe::policies::wireguard
