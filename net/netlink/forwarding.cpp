#include "net/netlink/forwarding.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <fstream>

namespace troupe::net::netlink {

namespace {

std::string sysctl_file(std::string_view path) { return fmt::format("/proc/sys/net/{}", path); }

std::string read_sysctl(std::string_view path) {
  std::string value;
  std::ifstream(sysctl_file(path)) >> value;
  return value;
}

void keep_router_advertisements() {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(sysctl_file("ipv6/conf"), error)) {
    const auto device = "ipv6/conf/" + entry.path().filename().string();
    // The device may disappear at any time.
    if (read_sysctl(device + "/accept_ra") == "1" && read_sysctl(device + "/forwarding") == "0")
      (void)set_sysctl(device + "/accept_ra", "2");
  }
}

} // namespace

error_or<> set_sysctl(std::string_view path, std::string_view value) {
  if (read_sysctl(path) == value || std::ofstream(sysctl_file(path)) << value << std::flush) return {};
  return failure(fmt::format("cannot set {} to {}", sysctl_file(path), value));
}

error_or<> enable_forwarding(text::ip_family family) {
  if (family == text::ip_family::ipv4) return set_sysctl("ipv4/ip_forward", "1");
  constexpr std::string_view forwarding = "ipv6/conf/all/forwarding";
  if (read_sysctl(forwarding) == "0") keep_router_advertisements();
  return set_sysctl(forwarding, "1");
}

error_or<> prepare_ipv6_device(const std::string& name) {
  if (read_sysctl("ipv6/conf/" + name + "/accept_ra").empty())
    return failure(fmt::format("the kernel has disabled IPv6 on {}; it needs an MTU of at least 1280", name));
  const auto done = set_sysctl("ipv6/conf/" + name + "/accept_ra", "0");
  return done ? set_sysctl("ipv6/conf/" + name + "/accept_dad", "0") : done;
}

bool has_ipv6() { return read_sysctl("ipv6/conf/default/disable_ipv6") == "0"; }

} // namespace troupe::net::netlink
