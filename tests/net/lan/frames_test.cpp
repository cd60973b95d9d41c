#include "net/lan/frames.hpp"
#include <gtest/gtest.h>

namespace troupe::net::lan {
namespace {

TEST(frames_test, arp_is_as_on_the_wire) {
  const frame wire{0, 1, 8, 0, 6, 4, 0, 2, 2, 0, 0, 0, 0, 1, 192, 0, 2, 1, 2, 0, 0, 0, 0, 9, 192, 0, 2, 9};
  const auto message = decode_arp(wire).value();
  EXPECT_TRUE(message.reply);
  EXPECT_EQ(std::tuple(message.sender_hardware.back(), message.sender.back(), message.target.back()),
            std::tuple(1, 1, 9));
  EXPECT_EQ(encode(message), wire);
  for (std::size_t size = 0; size < wire.size(); ++size)
    EXPECT_FALSE(decode_arp(std::span(wire).first(size)));
}

TEST(frames_test, many_claims_take_several_frames_and_cut_ones_are_not_read) {
  advertisement all{0x8102030405060708, {}}, got{all.node, {}};
  for (std::uint8_t n = 0; n < 200; ++n)
    all.claims.push_back({{0xfd, n}, n % 3 == 0});
  for (auto bytes : encode(all)) {
    EXPECT_LT(bytes.size(), 1280u);
    for (std::size_t size = 0; size < bytes.size(); ++size)
      EXPECT_FALSE(decode_advertisement(std::span(bytes).first(size)));
    bytes.resize(bytes.size() + 20); // Ethernet pads.
    const auto part = decode_advertisement(bytes).value();
    got.node = part.node;
    got.claims.insert(got.claims.end(), part.claims.begin(), part.claims.end());
  }
  EXPECT_TRUE(got == all);
}

} // namespace
} // namespace troupe::net::lan
