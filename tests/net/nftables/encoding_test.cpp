#include "net/nftables/affinity.hpp"
#include "net/nftables/cut.hpp"
#include "net/nftables/listing.hpp"
#include "net/nftables/masquerade.hpp"
#include "net/nftables/script.hpp"
#include "tests/support/nftables.hpp"

namespace troupe::net::nftables {
namespace {

using namespace std::chrono_literals;

/// Has every kind of frontend.
change all_frontends(ip_family family) {
  const auto base = addresses_of(family == ip_family::ipv6 ? "fd00::" : "10.96.0.0").first;
  const auto at = [&](std::uint32_t offset) { return ip_address::from_number(family, base + offset); };
  change out{.hairpins_added = {at(0x20001)}, .outlying_added = {at(0x30000), at(0x30001)}};
  std::uint16_t port = 1;
  for (const bool udp : {false, true})
    for (const auto& address : {at(9), ip_address::any(family)})
      for (const std::uint32_t sticky : {0, 60}) {
        const balance to{{{at(0x20001), 80}, {at(0x20002), 8080}}, sticky, sticky == 0};
        for (const bool inside : {false, true})
          out.added[{udp, inside, address, port}] = to;
        out.added[{udp, false, address, ++port}].drop_when_empty = udp;
        ++port;
      }
  out.added[{false, false, at(10), 443}].sources = {{{at(0x40000), at(0x400ff)}, {at(0x50001), at(0x50007)}}};
  return out;
}

const table_config both_tables[] = {{"t", "10.96.0.0/16", "10.244.0.0/16", {22, 6443}},
                                    {"t", "fd00::/112", "fd01::/56", {22}}};

TEST(encoding, service_tables_equal_those_of_nft) {
  for (const auto& config : both_tables) {
    const auto all = all_frontends(config.family());
    script_writer writer(config);
    auto steps = writer.replace(all, 20);
    tests::expect_same_as_nft(steps);
    steps.push_back(writer.apply({all.added, {}, all.hairpins_added, {}, {all.outlying_added[0]}}));
    tests::expect_same_as_nft(steps);
  }
}

TEST(encoding, masquerading_and_cuts_equal_those_of_nft) {
  tests::expect_same_as_nft(
      {masquerade("a", "br0", "10.244.1.0/24,fd01::/64", {"10.244.0.0/16,fd01::/56", "10.96.0.0/16"}),
       cut("a", 1, {"10.0.0.2", "10.244.1.0/24", "fd00::/64"}, ways::both, 90s, 20).value()});
}

TEST(encoding, clients_are_read_as_they_were_written) {
  tests::in_scratch_network([] {
    const auto& config = both_tables[0];
    const auto map = affinity_map(true);
    const element client{.key = {value::of(0x0a000001), value::of(0x0a600009), value::port(53)},
                         .data = {value::of(0x0af40005), value::port(5353)},
                         .timeout = 1h,
                         .expires = 10min};
    tests::expect_commit(fresh_table(config) + transaction{{{config.id(), add_elements{map.name, {client}}}}});
    auto read = list_elements(config.id(), map).value();
    ASSERT_EQ(read.size(), 1U);
    EXPECT_TRUE(read[0].expires > 5min && read[0].expires <= client.expires);
    read[0].expires = client.expires;
    EXPECT_EQ(read[0], client);
  });
}

} // namespace
} // namespace troupe::net::nftables
