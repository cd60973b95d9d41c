#include "net/nftables/ruleset.hpp"
#include "net/nftables/affinity.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::net::nftables {

namespace {

constexpr std::uint32_t masquerade_mark = 0x4000;

/// Writes the parts of the Service table that do not depend on Services.
class service_table_builder {
public:
  explicit service_table_builder(const table_config& config)
      : config_(config), family_(config.family()), source_(saddr(family_)), destination_(daddr(family_)),
        pods_(addresses_of(config.cluster_cidr)), out_(config.id()) {}

  transaction build() {
    out_.recreate();
    for (const bool udp : {false, true})
      add_maps(udp);
    out_.add(add_set{"hairpin", {source_, destination_}});
    out_.add(add_set{.name = "vips", .key = {destination_}, .has_intervals = true});
    out_.add(add_elements{"vips", {element::range(family_, addresses_of(config_.service_cidr))}});
    add_translation();
    add_affinity();
    add_refusals();
    return out_.take();
  }

private:
  [[nodiscard]] bool is_ipv6() const { return family_ == ip_family::ipv6; }
  [[nodiscard]] operands address_and_port(bool udp) const { return {destination_, port_field(udp)}; }
  static match is_local(field address_type) { return is(address_type, route_local); }

  void add_maps(bool udp) {
    const auto port = port_field(udp);
    const auto add_verdicts = [&](std::string_view by_address, std::string_view by_node_port) {
      out_.add(add_set{.name = per_protocol(by_address, udp), .key = address_and_port(udp), .has_verdicts = true});
      out_.add(add_set{.name = per_protocol(by_node_port, udp), .key = {port}, .has_verdicts = true});
    };
    add_verdicts("svc", "np");
    add_verdicts("in", "inp");
    add_verdicts("no", "nonp");
    add_verdicts("st", "nst");
    out_.add(add_set{per_protocol("guarded", udp), address_and_port(udp)});
    out_.add(
        add_set{.name = per_protocol("allowed", udp), .key = {destination_, port, source_}, .has_intervals = true});
    const auto slot = operand::random(2 * inside_slots);
    out_.add(add_set{per_protocol("ep", udp), {destination_, port, slot}, address_and_port(udp)});
    out_.add(add_set{per_protocol("npep", udp), {port, slot}, address_and_port(udp)});
    if (is_ipv6())
      add_verdicts("rc", "nrc");
    else
      out_.add(affinity_map(udp));
  }

  /// Starts a chain that ignores the node's own ports, and ::1, where a translated connection would hang.
  void add_skipping_chain(const std::string& name) {
    out_.chain(name);
    std::set<std::uint16_t> ports(config_.own_ports.begin(), config_.own_ports.end());
    ports.erase(0);
    if (!ports.empty())
      out_.rule(name, {match{field::tcp_dport, std::vector<interval>(ports.begin(), ports.end())},
                       is_local(field::daddr_type), verdict::leave()});
    if (is_ipv6()) out_.rule(name, {is(destination_, addresses_of("::1")), verdict::leave()});
  }

  void add_lookups(const std::string& chain, bool udp, std::string_view by_address, std::string_view by_node_port) {
    out_.rule(chain, {verdict_map{address_and_port(udp), per_protocol(by_address, udp)}});
    out_.rule(chain, {is_protocol(udp), is_local(field::daddr_type),
                      verdict_map{{port_field(udp)}, per_protocol(by_node_port, udp)}});
  }

  void add_translation() {
    out_.chain("inside");
    for (const bool udp : {false, true}) {
      const auto name = per_protocol("inside", udp);
      out_.chain(name);
      add_lookups(name, udp, "in", "inp");
      out_.rule("inside", {is_protocol(udp), verdict::go_to(name)});
    }
    add_skipping_chain(entry_chain);
    for (const bool udp : {false, true})
      out_.rule(entry_chain, {lookup{address_and_port(udp), per_protocol("guarded", udp)},
                              lookup{{destination_, port_field(udp), source_}, per_protocol("allowed", udp), true},
                              verdict::drop()});
    out_.rule(entry_chain, {is_not(source_, pods_), lookup{{destination_}, "vips"}, change_mark{masquerade_mark}});
    out_.rule(entry_chain, {is(source_, pods_), verdict::jump("inside")});
    out_.rule(entry_chain, {is_not(source_, pods_), is_local(field::saddr_type), verdict::jump("inside")});
    for (const bool udp : {false, true})
      add_lookups(entry_chain, udp, "svc", "np");
    // Services go before hostPort rules, which match every local address and so also that of the cluster DNS.
    out_.chain("pre", attachment{hook::prerouting, priority_dnat - 1, true}, {{verdict::jump(entry_chain)}});
    out_.chain("out", attachment{hook::output, priority_dnat - 1, true}, {{verdict::jump(entry_chain)}});
    // Other software uses marks with this bit too, such as wg-quick for the packets of its tunnel.
    const match is_marked{field::mark, {interval(masquerade_mark)}, false, masquerade_mark};
    out_.chain(
        "post", attachment{hook::postrouting, priority_snat, true},
        {{is_marked, has_any(field::ct_status, status_dnat), change_mark{masquerade_mark, true}, source_nat{true}},
         {lookup{{source_, destination_}, "hairpin"}, source_nat{}}});
  }

  void add_affinity() {
    out_.chain("learn");
    for (const bool udp : {false, true}) {
      out_.rule("learn", {is_protocol(udp),
                          verdict_map{{original_daddr(family_), field::original_dport}, per_protocol("st", udp)}});
      out_.rule("learn", {is_protocol(udp), verdict_map{{field::original_dport}, per_protocol("nst", udp)}});
    }
    const statements learn{has_any(field::ct_status, status_dnat), verdict::jump("learn")};
    out_.chain("learn_in", attachment{hook::input, -10, true}, {learn});
    out_.chain("learn_post", attachment{hook::postrouting, priority_snat - 10, true}, {learn});
  }

  void add_refusals() {
    // The kernel ignores an ICMP error that arrives during `connect`, and tries again a second later.
    out_.chain("refuse", {}, {{is_protocol(false), reject{true}}, {reject{}}});
    add_skipping_chain("refusals");
    for (const bool udp : {false, true})
      add_lookups("refusals", udp, "no", "nonp");
    // The address of the cluster's DNS is inside the Service CIDR, and is local to the node.
    out_.rule("refusals",
              {lookup{{destination_}, "vips"}, is_not(field::daddr_type, route_local), verdict::go_to("refuse")});
    // Filter chains see every packet, so they test its state first. NAT chains see only the first of a connection.
    const statements refuse_new{has_any(field::ct_state, state_new), verdict::jump("refusals")};
    out_.chain("rej_in", attachment{hook::input});
    // Node ports on 127.0.0.1 need route_localnet, which by itself would let neighbors send to loopback addresses.
    if (const auto loopback = addresses_of("127.0.0.0/8"); !is_ipv6())
      out_.rule("rej_in",
                {is(destination_, loopback), is_not(source_, loopback), is_not(field::iifname, interface_number("lo")),
                 has_any(field::ct_state, state_new | state_invalid), verdict::drop()});
    out_.rule("rej_in", refuse_new);
    out_.chain("rej_forward", attachment{hook::forward}, {refuse_new});
    out_.chain("rej_out", attachment{hook::output}, {refuse_new});
  }

  const table_config& config_;
  ip_family family_;
  field source_, destination_;
  interval pods_;
  table_writer out_;
};

} // namespace

std::string table_name(std::string_view instance) {
  auto out = "troupe_" + std::string(instance);
  std::replace(out.begin(), out.end(), '-', '_');
  return out;
}

std::string per_protocol(std::string_view name, bool udp) { return fmt::format("{}_{}", name, udp ? "udp" : "tcp"); }

transaction fresh_table(const table_config& config) { return service_table_builder(config).build(); }

std::string chain_name(const frontend& kind, const balance& to) {
  return fmt::format("{}{}{}{}{}_{}", kind.udp ? "udp" : "tcp", kind.is_node_port() ? "n" : "", kind.inside ? "i" : "",
                     to.sticky_seconds > 0 ? "s" : "", to.masquerade ? "m" : "", to.endpoints.size());
}

transaction balancing_chain(const std::string& table, const frontend& kind, const balance& to) {
  const auto family = kind.address.family();
  const auto name = chain_name(kind, to);
  auto key = kind.is_node_port() ? operands{port_field(kind.udp)} : operands{daddr(family), port_field(kind.udp)};
  table_writer out({table_family_of(family), table});
  out.chain(name);
  if (to.masquerade && kind.inside) out.rule(name, {is(field::saddr_type, route_local), change_mark{masquerade_mark}});
  if (to.masquerade && !kind.inside) out.rule(name, {change_mark{masquerade_mark}});
  if (to.sticky_seconds > 0 && kind.address.v6) {
    out.rule(name, {verdict_map{key, per_protocol(kind.is_node_port() ? "nrc" : "rc", kind.udp)}});
  } else if (to.sticky_seconds > 0) {
    const auto clients = affinity_map(kind.udp);
    out.rule(name, {destination_nat{family, clients.key, clients.name}});
  }
  key.push_back(operand::random(static_cast<std::uint32_t>(to.endpoints.size()), kind.inside ? inside_slots : 0));
  out.rule(name, {destination_nat{family, key, per_protocol(kind.is_node_port() ? "npep" : "ep", kind.udp)}});
  return out.take();
}

} // namespace troupe::net::nftables
