#include "net/netlink/bridge_filter.hpp"
#include "net/netlink/forwarding.hpp"
#include "net/netlink/link.hpp"
#include "net/netlink/request.hpp"
#include "net/process/process.hpp"
#include <cerrno>
#include <fmt/format.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

namespace troupe::net::netlink {

namespace {

constexpr std::string_view bridge_filter_problem = "pods cannot reach Services whose endpoints are on the same node";

bool is_bridge_filter_loaded() { return ::access("/proc/sys/net/bridge/bridge-nf-call-iptables", F_OK) == 0; }

} // namespace

std::string bridge_filter_advice(std::string_view error) {
  const auto advice =
      fmt::format("{}: the kernel module br_netfilter is not loaded; run 'modprobe br_netfilter' on the "
                  "host, and add the line 'br_netfilter' to /etc/modules-load.d/troupe.conf",
                  bridge_filter_problem);
  const auto line = error.substr(0, error.find('\n'));
  return line.empty() ? advice : fmt::format("{} ({})", advice, line);
}

error_or<> load_bridge_filter() {
  if (is_bridge_filter_loaded()) return {};
  const auto program = process::find_program("modprobe");
  if (program.empty()) return failure(bridge_filter_advice(""));
  const auto loaded = process::run({.argv = {program, "br_netfilter"}});
  if (!is_bridge_filter_loaded()) return failure(bridge_filter_advice(loaded.err));
  // The module starts by filtering every bridge, so the host's firewall would drop the traffic of virtual machines.
  for (const auto* tables : {"iptables", "ip6tables", "arptables"})
    if (auto done = set_sysctl(fmt::format("bridge/bridge-nf-call-{}", tables), "0"); !done) return done;
  return {};
}

error_or<> find_bridge_filter() {
  if (is_bridge_filter_loaded()) return {};
  const auto found = process::run({.argv = {"modprobe", "--dry-run", "br_netfilter"}});
  return found.ok() ? error_or<>() : failure(found.err);
}

error_or<> filter_bridge(const std::string& name) {
  // The kernel announces even a change without an effect, which would start the next reconciliation.
  const auto found = find_link(name);
  if (!found) return tl::unexpected(found.error());
  if (const auto& bridge = *found; !bridge || bridge->is_filtered_bridge) return {};
  const request<ifinfomsg> message(RTM_NEWLINK, NLM_F_ACK);
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  auto* info = mnl_attr_nest_start(message.header, IFLA_LINKINFO);
  mnl_attr_put_strz(message.header, IFLA_INFO_KIND, "bridge");
  auto* data = mnl_attr_nest_start(message.header, IFLA_INFO_DATA);
  mnl_attr_put_u8(message.header, IFLA_BR_NF_CALL_IPTABLES, 1);
  mnl_attr_put_u8(message.header, IFLA_BR_NF_CALL_IP6TABLES, 1);
  mnl_attr_nest_end(message.header, data);
  mnl_attr_nest_end(message.header, info);
  const auto error = exchange(message.header);
  return error == 0 || error == ENODEV ? error_or<>() : failure("enable filtering on the bridge " + name, error);
}

error_or<> filter_all_bridges() {
  return set_sysctl("bridge/bridge-nf-call-iptables", "1")
      .and_then([] { return set_sysctl("bridge/bridge-nf-call-ip6tables", "1"); })
      .or_else([](const error&) -> error_or<> {
        return failure(fmt::format("{}: run 'sysctl -w net.bridge.bridge-nf-call-iptables=1 "
                                   "net.bridge.bridge-nf-call-ip6tables=1' on the host",
                                   bridge_filter_problem));
      });
}

} // namespace troupe::net::netlink
