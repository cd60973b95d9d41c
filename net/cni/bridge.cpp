#include "net/cni/bridge.hpp"
#include "net/cni/plugin.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/forwarding.hpp"
#include "net/netlink/link.hpp"
#include "net/netlink/namespace.hpp"
#include "net/netlink/route.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/plain_text.hpp"
#include "policies/text/error.hpp"
#include <array>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <stdexcept>
#include <sys/file.h>
#include <system_error>
#include <unistd.h>

namespace troupe::net::cni {

// The addresses of the built-in network. The files and their lock are those of the host-local plugin, which add-ons
// and earlier releases run on the same directory. All calls block.

/// Reserves one address in each CIDR, round robin. After a failure, the caller must call `release_addresses`.
[[nodiscard]] error_or<std::vector<text::ip_range>> reserve_addresses(const bridge_network& network,
                                                                      const attachment& to);
/// Succeeds if the attachment has no address.
[[nodiscard]] error_or<> release_addresses(const bridge_network& network, const attachment& to);

namespace {

/// Holds the lock of a network's directory. Methods throw `std::runtime_error`.
class lease_directory {
public:
  lease_directory(const bridge_network& network, const attachment& to)
      : path_(std::filesystem::path(network.data_dir) / network.name), owner_(to.id + "\r\n" + to.interface) {
    if (const auto made = owned::make_directories(path_, 0700); !made) throw std::runtime_error(made.error().message());
    lock_ = open("lock", O_RDONLY | O_CREAT);
    if (!lock_) fail("open", "lock");
    while (::flock(lock_.number(), LOCK_EX) != 0)
      if (errno != EINTR) fail("lock", "lock");
  }

  text::ip_address reserve(const policies::network::subnet& cidr, std::size_t position) const {
    // The network address, the gateway and the broadcast address of IPv4 are not available.
    const auto first = cidr.base.plus(2);
    const auto last = text::ip_address::from_number(cidr.family(), cidr.last().number() - (cidr.base.v6 ? 0 : 1));
    const auto cursor = fmt::format("last_reserved_ip.{}", position);
    auto previous = text::parse_strict_ip(read(cursor)).value_or(last);
    if (previous < first || previous > last) previous = last;
    auto address = previous;
    do {
      address = address == last ? first : address.plus(1);
      if (!write(address.to_string(), owner_, O_EXCL)) continue;
      write(cursor, address.to_string(), O_TRUNC);
      return address;
    } while (address != previous);
    throw std::runtime_error(
        fmt::format("failed to allocate for range {}: no IP addresses available in range set: {}-{}", position,
                    first.to_string(), last.to_string()));
  }

  void release() const {
    for (const auto& entry : std::filesystem::directory_iterator(path_))
      if (const std::string name = entry.path().filename(); entry.is_regular_file() && read(name) == owner_)
        if (::unlink(entry.path().c_str()) != 0) fail("remove", name);
  }

private:
  [[noreturn]] void fail(std::string_view action, const std::string& name, int error = errno) const {
    throw std::system_error(error, std::generic_category(), fmt::format("{} {}", action, (path_ / name).string()));
  }

  [[nodiscard]] process::fd open(const std::string& name, int flags) const {
    return process::fd(::open((path_ / name).c_str(), flags | O_CLOEXEC, 0600));
  }

  [[nodiscard]] std::string read(const std::string& name) const {
    const auto file = open(name, O_RDONLY);
    if (!file && errno == ENOENT) return {};
    std::array<char, 256> content{};
    const auto size = file ? ::read(file.number(), content.data(), content.size()) : -1;
    if (size < 0) fail("read", name);
    return {content.data(), static_cast<std::size_t>(size)};
  }

  /// Returns false if O_EXCL finds the file. The runtime's recovery removes a lease that a crash has left empty.
  bool write(const std::string& name, const std::string& content, int flags) const {
    const auto file = open(name, O_WRONLY | O_CREAT | flags);
    if (!file && errno == EEXIST) return false;
    if (!file) fail("create", name);
    const auto written = ::write(file.number(), content.data(), content.size());
    if (written == std::ssize(content)) return true;
    const int error = written < 0 ? errno : ENOSPC;
    ::unlink((path_ / name).c_str());
    fail("write", name, error);
  }

  std::filesystem::path path_;
  std::string owner_; ///< The content of this attachment's leases
  process::fd lock_;
};

} // namespace

error_or<std::vector<text::ip_range>> reserve_addresses(const bridge_network& network, const attachment& to) try {
  const auto cidrs = parse_pod_cidrs(network.subnet);
  if (!cidrs) return tl::unexpected(cidrs.error());
  const lease_directory leases(network, to);
  std::vector<text::ip_range> out;
  for (const auto& cidr : *cidrs)
    out.push_back({leases.reserve(cidr, out.size()), cidr.bits});
  return out;
} catch (const std::runtime_error& error) {
  return failure(error.what());
}

error_or<> release_addresses(const bridge_network& network, const attachment& to) try {
  lease_directory(network, to).release();
  return {};
} catch (const std::runtime_error& error) {
  return failure(error.what());
}

namespace json = api::json;

namespace {

using pod_addresses = std::vector<text::ip_range>;

template <class T> T or_throw(error_or<T> outcome) {
  if (!outcome) throw std::runtime_error(outcome.error().message());
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

text::ip_address gateway_for(const text::ip_range& address) { return address.network().plus(1); }

/// As in the plugin, these settings are optional: the kernel may lack IPv6, and /proc/sys may be read-only.
void tune_interface(std::string_view family, const std::string& name, std::string_view key, std::string_view value) {
  (void)netlink::set_sysctl(fmt::format("{}/conf/{}/{}", family, name, key), value);
}

netlink::link existing_link(const std::string& name) {
  auto found = or_throw(netlink::find_link(name));
  if (!found) throw std::runtime_error(fmt::format("the interface {} has disappeared", name));
  return std::move(*found);
}

/// The kernel activates an interface asynchronously, and drops its packets until then.
netlink::link running_link(const std::string& name) {
  // The intervals add up to 20 seconds.
  for (int interval_ms = 1; interval_ms < 200; ++interval_ms) {
    if (auto found = existing_link(name); found.running) return found;
    ::poll(nullptr, 0, interval_ms);
  }
  throw std::runtime_error(fmt::format("timed out waiting for the interface {} to come up", name));
}

/// Runs for each pod, because another program can delete or reconfigure the bridge.
netlink::link ensure_bridge(const bridge_network& network, const pod_addresses& addresses) {
  or_throw(netlink::make_bridge(network.bridge, gateway_for(addresses.at(0)), network.mtu));
  auto bridge = existing_link(network.bridge);
  if (bridge.kind != "bridge") throw std::runtime_error(network.bridge + " already exists but is not a bridge");
  tune_interface("ipv6", bridge.name, "accept_ra", "0"); // Pods must not advertise routes to the host.
  for (const auto& address : addresses) {
    or_throw(netlink::add_address(bridge.name, gateway_for(address), address.prefix));
    or_throw(netlink::enable_forwarding(address.base.family()));
  }
  return bridge;
}

netlink::link configure_pod_interface(const std::string& name, const pod_addresses& addresses) {
  tune_interface("ipv6", name, "accept_dad", "0");
  or_throw(netlink::set_up(name));
  auto device = running_link(name);
  for (const auto& address : addresses) {
    if (address.base.v6) {
      tune_interface("ipv6", "lo", "disable_ipv6", "0");
      tune_interface("ipv6", name, "disable_ipv6", "0");
      tune_interface("ipv6", name, "ndisc_notify", "1");
    }
    or_throw(netlink::add_address(name, address.base, address.prefix));
    or_throw(netlink::add_default_route(device.index, gateway_for(address)));
  }
  tune_interface("ipv4", name, "arp_notify", "1");
  return device;
}

/// The last of `devices` is the pod's.
result bridge_result(const std::vector<netlink::link>& devices, const pod_addresses& addresses, const attachment& to) {
  result out;
  json::array interfaces, ips, routes;
  for (const auto& each : devices)
    interfaces.push_back(
        json::object{{"name", each.name}, {"mac", fmt::format("{:02x}", fmt::join(each.hardware, ":"))}});
  interfaces.back().as_object()["sandbox"] = to.netns;
  for (const auto& each : addresses) {
    const auto gateway = gateway_for(each).to_string();
    out.ips.push_back(each.base.to_string());
    ips.push_back(json::object{{"interface", std::ssize(devices) - 1},
                               {"address", fmt::format("{}/{}", out.ips.back(), each.prefix)},
                               {"gateway", gateway}});
    routes.push_back(json::object{{"dst", each.base.v6 ? "::/0" : "0.0.0.0/0"}, {"gw", gateway}});
  }
  out.document = {{"cniVersion", "1.0.0"}, {"interfaces", interfaces}, {"ips", ips}, {"routes", routes}};
  return out;
}

} // namespace

error_or<result> attach_to_bridge(const bridge_network& network, const attachment& to) try {
  const auto addresses = or_throw(reserve_addresses(network, to));
  const auto bridge = ensure_bridge(network, addresses);
  const auto name = fmt::format("veth{:08x}", api::fnv1a(to.id) & 0xffffffff);
  or_throw(netlink::make_bridge_port(name, bridge.index, to.interface, to.netns, network.mtu));
  tune_interface("ipv6", name, "accept_ra", "0");
  // A bridge port needs no link-local address, which would add routes, packets and notifications for each pod.
  tune_interface("ipv6", name, "addr_gen_mode", "1");
  netlink::link inner;
  or_throw(netlink::in_network(to.netns, [&] { inner = configure_pod_interface(to.interface, addresses); }));
  const auto outer = running_link(name);
  // This makes the kernel announce the addresses. Neighbors may have cached the MAC address of their previous owner.
  or_throw(netlink::in_network(to.netns, [&] { or_throw(netlink::set_hardware_address(inner.name, inner.hardware)); }));
  return bridge_result({bridge, outer, inner}, addresses, to);
} catch (const std::runtime_error& error) {
  return failure(error.what());
}

error_or<> detach_from_bridge(const bridge_network& network, const attachment& to) try {
  // The interface is deleted first, so that two pods never have the same address.
  if (!to.netns.empty()) or_throw(netlink::in_network(to.netns, [&] { or_throw(netlink::remove_link(to.interface)); }));
  return release_addresses(network, to);
} catch (const std::runtime_error& error) {
  return failure(error.what());
}

} // namespace troupe::net::cni
