#include "net/nftables/masquerade.hpp"
#include "net/nftables/ruleset.hpp"
#include "policies/proxy/interface/overlay.hpp"
#include "policies/text/address.hpp"
#include <fmt/format.h>

namespace troupe::net::nftables {

namespace {

/// A pod with NET_RAW can forge its address, so the rules also match the bridge. Traffic between pods is not affected.
constexpr std::string_view tunnel_guard = R"(  chain tunnel_input {{
    type filter hook input priority filter - 1;
    udp dport {port} iifname "{bridge}" drop
    udp dport {port} {ip} saddr @inside drop
    udp dport {port} {ip} daddr @inside drop
  }}
  chain tunnel_forward {{
    type filter hook forward priority filter - 1;
    udp dport {port} {ip} daddr != @inside iifname "{bridge}" drop
    udp dport {port} {ip} daddr != @inside {ip} saddr @inside drop
  }}
)";

} // namespace

bool has_masquerade(std::string_view listing, std::string_view instance, text::ip_family family) {
  const auto table = masquerade_table(instance);
  return has_rule(listing, table, "masquerade", family) && has_rule(listing, table, "chain tunnel_forward", family);
}

std::string masquerade_table(std::string_view instance) { return fmt::format("troupe-{}-pods", instance); }

std::string no_masquerade(std::string_view instance, std::string_view pods) {
  std::string out;
  for (const auto family : policies::services::families_in(pods)) out += no_table(masquerade_table(instance), family);
  return out;
}

std::string masquerade(std::string_view instance, std::string_view bridge, std::string_view pods,
                       const std::vector<std::string>& inside) {
  using policies::services::item_for;
  auto out = no_masquerade(instance, pods);
  for (const auto family : policies::services::families_in(pods)) {
    const auto own = item_for(family, pods);
    auto ranges = own;
    for (auto& list : inside)
      if (const auto range = item_for(family, list); !range.empty() && range != own) ranges += ", " + range;
    out +=
        fmt::format("table {0} {1} {{\n  set inside {{ type {2}; flags interval; auto-merge; elements = {{ {3} }}; }}\n"
                    "  chain post {{\n    type nat hook postrouting priority srcnat;\n"
                    "    {0} saddr {4} {0} daddr != @inside {0} daddr != {5} masquerade\n  }}\n",
                    keyword_of(family), masquerade_table(instance), address_type_of(family), ranges, own,
                    family == ip_family::ipv6 ? "{ fe80::/10, ff00::/8 }" : "224.0.0.0/4");
    out += fmt::format(tunnel_guard, fmt::arg("port", policies::network::overlay_port_default),
                       fmt::arg("bridge", bridge), fmt::arg("ip", keyword_of(family)));
    out += "}\n";
  }
  return out;
}

} // namespace troupe::net::nftables
