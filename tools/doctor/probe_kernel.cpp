#include "net/netlink/bridge_filter.hpp"
#include "net/netlink/link.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/conntrack.hpp"
#include "net/nftables/masquerade.hpp"
#include "net/nftables/script.hpp"
#include "net/process/process.hpp"
#include "policies/text/strings.hpp"
#include "tools/doctor/checks.hpp"
#include <cerrno>
#include <sched.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <thread>
#include <unistd.h>

namespace troupe::tools::doctor {

namespace {

namespace nft = net::nftables;

/// Tries each feature in the calling thread's network namespace. The kernel loads the modules that it has.
class kernel_prober {
public:
  explicit kernel_prober(rules::kernel_facts& out) : out_(out) {}

  void probe_devices() {
    const net::process::fd overlay(static_cast<int>(::syscall(SYS_fsopen, "overlay", 0)));
    note("overlay", "container file systems", overlay ? error_or<>() : failure(error::from_errno("fsopen", errno)));
    const auto made = net::netlink::make_bridge("bridge", {0x0a000001}, mtu);
    note("bridge", "the pod network", made);
    if (const auto bridge = net::netlink::find_link("bridge").value_or(std::nullopt))
      note("veth", "the pod network",
           net::netlink::make_bridge_port("port", bridge->index, "peer", "/proc/thread-self/ns/net", mtu));
    note("br_netfilter", "Services and NetworkPolicies within a node", net::netlink::find_bridge_filter());
    note("vxlan", "pod traffic between subnets",
         net::netlink::make_vxlan("tunnel", {1, 8472, {}}, {2, 0, 0, 0, 0, 1}, mtu), false);
  }

  void probe_rules(text::ip_family family) {
    using nft::field;
    const bool is_ipv6 = family == text::ip_family::ipv6;
    const std::string suffix = is_ipv6 ? "_ipv6" : "_ipv4";
    const auto before = out_.missing.size();
    const nft::table_id own{nft::table_family_of(family), "probe"}, both{nft::table_family::inet, "probe"};
    const nft::attachment filter{nft::hook::forward}, nat{nft::hook::postrouting, nft::priority_snat, true};
    if (!note("nf_tables", "Services and NetworkPolicies", try_rule(own, filter, {})) ||
        !note("nf_tables with CONFIG_NF_TABLES_INET", "NetworkPolicies", try_rule(both, filter, {})))
      return;
    const auto is_local = is(field::daddr_type, nft::route_local);
    note("nft_ct", "Services and NetworkPolicies", try_rule(own, filter, {has_any(field::ct_state, nft::state_new)}));
    note("nft_numgen", "Services", try_rule(own, filter, {is(nft::operand::random(2), 0)}));
    note("nft_fib" + suffix, "Services", try_rule(own, filter, {is_local}));
    note("nft_reject" + suffix, "Services", try_rule(own, filter, {nft::reject{}}));
    if (note("nft_chain_nat", "Services", try_rule(own, nat, {}))) {
      note("nft_masq", "connections from pods to the outside", try_rule(own, nat, {nft::source_nat{}}));
      note("nft_nat", "Services", try_rule(own, {}, {nft::destination_nat{family, {nft::daddr(family)}, "targets"}}));
    }
    // This finds features that are missing from the list above.
    if (out_.missing.size() == before) note("", "Services", try_real_tables(family));
    if (is_ipv6) return;
    note("nft_fib_inet", "applying the host's outgoing rules to pods", try_rule(both, filter, {is_local}), false);
    note("nft_limit", "the log of dropped connections", try_rule(own, filter, {nft::rate_limit{1, 1}}), false);
    note("nft_log or nfnetlink_log", "the log of dropped connections", try_rule(own, filter, {nft::log_packet{"p", 1}}),
         false);
    note("nf_conntrack_netlink", "moving UDP clients to new endpoints", nft::forget({nft::udp_flow{}}).map([](auto) {}),
         false);
  }

  /// The CNI plugin portmap uses iptables.
  void probe_host_ports() {
    if (net::process::find_program("iptables").empty()) return;
    const std::pair<const char*, const char*> extensions[] = {
        {"xt_comment", "PREROUTING -m comment --comment probe"},
        {"xt_addrtype", "PREROUTING -m addrtype --dst-type LOCAL"},
        {"xt_multiport", "PREROUTING -p tcp -m multiport --dports 1"},
        {"xt_mark", "PREROUTING -j MARK --set-xmark 1/1"},
        {"xt_nat", "PREROUTING -j DNAT --to-destination 10.0.0.2"},
        {"xt_MASQUERADE", "POSTROUTING -j MASQUERADE"}};
    for (const auto& [module, rule] : extensions) {
      std::vector<std::string> words{"iptables", "-w", "5", "-t", "nat", "-A"};
      for (const auto word : text::split(rule, ' '))
        words.emplace_back(word);
      const auto done = net::process::run({.argv = text::command_line::trusted(words)});
      note(module, "hostPort", done.ok() ? error_or<>() : failure(std::string(text::trim(done.err))), false);
    }
  }

private:
  static constexpr std::uint32_t mtu = 1400;

  bool note(std::string module, const char* purpose, const error_or<>& result, bool is_required = true) {
    if (!result && (module.empty() || std::ranges::count(out_.missing, module, &rules::kernel_feature::module) == 0))
      out_.missing.push_back({std::move(module), purpose, result.error().message(), is_required});
    return result.has_value();
  }

  static error_or<> try_rule(const nft::table_id& table, std::optional<nft::attachment> base, nft::statements body) {
    const auto address = table.family == nft::table_family::ip6 ? nft::field::ip6_daddr : nft::field::ip_daddr;
    nft::table_writer out(table);
    out.recreate();
    out.add(nft::add_set{"targets", {address}, {address, nft::field::dport}});
    out.chain("probe", base, {std::move(body)});
    return commit(out.take());
  }

  static error_or<> try_real_tables(text::ip_family family) {
    const bool is_ipv6 = family == text::ip_family::ipv6;
    const nft::table_config config{"services", is_ipv6 ? "fd00::/112" : "10.96.0.0/16",
                                   is_ipv6 ? "fd01::/56" : "10.244.0.0/16"};
    const auto address = text::ip_address::from_number(family, 1);
    const nft::change sticky{{}, {{{false, false, address, 80}, {{{address, 80}}, 60, true}}}, {address}, {}};
    auto all = nft::masquerade("probe", "bridge", config.cluster_cidr, {config.service_cidr});
    for (auto& part : nft::script_writer(config).replace(sticky))
      all += std::move(part);
    return commit(all);
  }

  rules::kernel_facts& out_;
};

} // namespace

rules::kernel_facts probe_kernel(bool uses_ipv6) {
  utsname system{};
  ::uname(&system);
  rules::kernel_facts out{system.release};
  // The namespace and everything in it end with the thread.
  std::thread([&] {
    out.was_probed = ::unshare(CLONE_NEWNET) == 0;
    if (!out.was_probed) return;
    kernel_prober prober(out);
    prober.probe_devices();
    prober.probe_rules(text::ip_family::ipv4);
    if (uses_ipv6) prober.probe_rules(text::ip_family::ipv6);
    prober.probe_host_ports();
  }).join();
  return out;
}

} // namespace troupe::tools::doctor
