#include "tools/chaos/app/fault_rules.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/cut.hpp"
#include "net/nftables/listing.hpp"
#include "policies/text/strings.hpp"

namespace troupe::tools::chaos::app {

net::nftables::transaction network_rules(const policies::chaos::app::order& fault, const std::string& table) {
  using namespace net::nftables;
  using policies::chaos::app::fault_type;
  table_writer out({table_family::inet, table});
  out.recreate();
  // The kernel's own multicast and neighbor messages must not count as traffic of the application.
  const statements spare_kernel{is(field::icmpv6_type, {130, 143}), net::nftables::verdict::accept()};
  out.chain("incoming", attachment{hook::input, priority_raw}, {spare_kernel});
  out.chain("outgoing", attachment{hook::output, priority_raw}, {spare_kernel});
  for (const auto family : {ip_family::ipv4, ip_family::ipv6}) {
    std::vector<interval> peers;
    if (fault.addresses.empty()) peers.push_back(addresses_of(family == ip_family::ipv6 ? "::/0" : "0.0.0.0/0"));
    for (const auto& address : fault.addresses)
      if (text::family_of(address) == family) peers.push_back(addresses_of(address));
    if (peers.empty()) continue;
    const std::string set = family == ip_family::ipv6 ? "peers_ip6" : "peers_ip";
    add_expiring_set(out, set, family, peers, std::chrono::milliseconds(fault.for_ms));
    const auto hit = [&](bool is_incoming, statements conditions, const statement& result) {
      conditions.insert(conditions.begin(),
                        {is_not(is_incoming ? field::iifname : field::oifname, interface_number("lo")),
                         lookup{{is_incoming ? saddr(family) : daddr(family)}, set}});
      conditions.insert(conditions.end(), {counter{}, result});
      out.rule(is_incoming ? "incoming" : "outgoing", std::move(conditions));
    };
    if (fault.type == fault_type::dns)
      hit(false, {match{field::l4proto, {interval(proto_tcp), interval(proto_udp)}}, is(field::dport, 53)}, reject{});
    // A sender notices when its own kernel drops a packet, so only incoming packets can be lost silently.
    if (fault.type == fault_type::loss)
      hit(true, {share_of_packets(static_cast<std::uint32_t>(fault.amount))}, net::nftables::verdict::drop());
    for (const bool is_incoming : {true, false})
      if (fault.type == fault_type::partition) hit(is_incoming, {}, net::nftables::verdict::drop());
  }
  return out.take();
}

net::nftables::transaction node_partition_rules(const std::vector<std::string>& senders, const std::string& table) {
  using namespace net::nftables;
  match from_senders{field::ether_saddr, {}};
  for (const auto& each : senders)
    from_senders.ranges.emplace_back(
        text::parse_integer<std::uint64_t>(text::replace_all(each, ":", ""), 16).value_or(0));
  table_writer out({table_family::inet, table});
  out.recreate();
  out.chain("incoming", attachment{hook::prerouting, priority_raw},
            {{from_senders, counter{}, net::nftables::verdict::drop()}});
  return out.take();
}

error_or<std::int64_t> remove_fault_table(const std::string& table) {
  const net::nftables::table_id id{net::nftables::table_family::inet, table};
  const auto packets = net::nftables::count_packets(id);
  if (const auto done = commit(no_table(id)); !done) return failure(done.error());
  return packets.map([](std::uint64_t count) { return static_cast<std::int64_t>(count); });
}

} // namespace troupe::tools::chaos::app
