#include "net/nftables/masquerade.hpp"
#include "net/nftables/listing.hpp"
#include "policies/proxy/interface/overlay.hpp"
#include "policies/text/address.hpp"
#include <fmt/format.h>

namespace troupe::net::nftables {

namespace {

table_id masquerade_table(std::string_view instance, ip_family family) {
  return {table_family_of(family), fmt::format("troupe-{}-pods", instance)};
}

/// A pod with NET_RAW can forge its address, so the rules also match the bridge. Traffic between pods is not affected.
void add_tunnel_guard(table_writer& out, ip_family family, std::string_view bridge) {
  const auto to_tunnel = is(field::udp_dport, policies::network::overlay_port_default);
  const auto from_bridge = is(field::iifname, interface_number(bridge));
  const lookup from_inside{{saddr(family)}, "inside"}, to_inside{{daddr(family)}, "inside"},
      to_outside{{daddr(family)}, "inside", true};
  const auto drop = verdict::drop();
  out.chain("tunnel_input", attachment{hook::input, priority_filter - 1},
            {{to_tunnel, from_bridge, drop}, {to_tunnel, from_inside, drop}, {to_tunnel, to_inside, drop}});
  out.chain("tunnel_forward", attachment{hook::forward, priority_filter - 1},
            {{to_tunnel, to_outside, from_bridge, drop}, {to_tunnel, to_outside, from_inside, drop}});
}

} // namespace

error_or<bool> has_masquerade(std::string_view instance, std::string_view pods) {
  for (const auto family : policies::services::families_in(pods)) {
    const auto chains = count_rules_by_chain(masquerade_table(instance, family));
    if (!chains) return failure(chains.error());
    if (!chains->contains("post") || !chains->contains("tunnel_forward")) return false;
  }
  return true;
}

transaction no_masquerade(std::string_view instance, std::string_view pods) {
  transaction out;
  for (const auto family : policies::services::families_in(pods))
    out += no_table(masquerade_table(instance, family));
  return out;
}

transaction masquerade(std::string_view instance, std::string_view bridge, std::string_view pods,
                       const std::vector<std::string>& inside) {
  using policies::services::item_for;
  transaction all;
  for (const auto family : policies::services::families_in(pods)) {
    const auto own = addresses_of(item_for(family, pods));
    std::vector ranges{own};
    for (const auto& list : inside)
      if (const auto range = item_for(family, list); !range.empty()) ranges.push_back(addresses_of(range));
    add_elements members{"inside", {}};
    for (const auto& range : merged(ranges))
      members.elements.push_back(element::range(family, range));
    const auto link_local = family == ip_family::ipv6 ? std::vector{addresses_of("fe80::/10"), addresses_of("ff00::/8")}
                                                      : std::vector{addresses_of("224.0.0.0/4")};
    table_writer out(masquerade_table(instance, family));
    out.recreate();
    out.add(add_set{.name = "inside", .key = {daddr(family)}, .has_intervals = true});
    out.add(std::move(members));
    out.chain("post", attachment{hook::postrouting, priority_snat, true},
              {{is(saddr(family), own), lookup{{daddr(family)}, "inside", true}, match{daddr(family), link_local, true},
                source_nat{}}});
    add_tunnel_guard(out, family, bridge);
    all += out.take();
  }
  return all;
}

} // namespace troupe::net::nftables
