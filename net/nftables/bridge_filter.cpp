#include "net/nftables/bridge_filter.hpp"
#include "net/process/process.hpp"
#include <fmt/format.h>
#include <fstream>

namespace troupe::net::nftables {

namespace {

constexpr std::string_view settings = "/proc/sys/net/bridge/";

/// False if there is no such setting or it cannot be changed.
bool set_to_one(std::string_view name) {
  auto path = fmt::format("{}{}", settings, name);
  std::string present;
  if (std::ifstream(path) >> present && present == "1") return true;
  std::ofstream file(path);
  return bool(file << "1" << std::flush);
}

} // namespace

std::string bridge_filter_advice(std::string_view error) {
  auto out = std::string(
      "pods cannot reach Services whose endpoints are on the same node: the kernel module br_netfilter is not loaded; "
      "run 'modprobe br_netfilter' on the host, and add the line 'br_netfilter' to /etc/modules-load.d/troupe.conf");
  auto line = error.substr(0, error.find('\n'));
  return line.empty() ? out : fmt::format("{} ({})", out, line);
}

std::string filter_bridges() {
  constexpr std::string_view needed = "bridge-nf-call-iptables";
  if (!std::ifstream(fmt::format("{}{}", settings, needed))) {
    auto program = process::find_program("modprobe");
    if (program.empty()) return bridge_filter_advice("");
    auto done = process::run({.argv = {program, "br_netfilter"}});
    if (!done.ok()) return bridge_filter_advice(done.err);
    if (!std::ifstream(fmt::format("{}{}", settings, needed))) return bridge_filter_advice("");
  }
  (void)set_to_one("bridge-nf-call-ip6tables");
  if (set_to_one(needed)) return {};
  return "pods cannot reach Services whose endpoints are on the same node: run 'sysctl -w "
         "net.bridge.bridge-nf-call-iptables=1' on the host";
}

} // namespace troupe::net::nftables
