#include "actors/runtime/embedded/pod_network.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/bridge_filter.hpp"
#include "net/netlink/forwarding.hpp"
#include "net/netlink/link.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/masquerade.hpp"
#include "policies/proxy/interface/overlay.hpp"
#include <algorithm>

namespace troupe::actors::runtime {

namespace cni = net::cni;
namespace netlink = net::netlink;

pod_network::pod_network(const embedded_config& config, std::string ipam)
    : instance_(config.instance), ipam_(std::move(ipam)), cluster_cidrs_(config.cluster_cidrs), mtu_(config.mtu),
      cidr_(config.pod_cidr) {}

std::string pod_network::cidr() const {
  std::lock_guard guard(mutex_);
  return cidr_;
}

error_or<> pod_network::set_cidr(const std::string& cidr) {
  if (auto s = cni::parse_pod_cidrs(cidr); !s) return tl::unexpected(s.error());
  std::lock_guard guard(mutex_);
  if (cidr_ == cidr) return {};
  cidr_ = cidr;
  ready_ = false;
  return netlink::remove_link(cni::bridge_name(instance_));
}

/// Pods keep their own address towards the cluster and get the node's towards the world.
error_or<> pod_network::masquerade(bool on) const {
  return net::nftables::commit(
             on ? net::nftables::masquerade(instance_, cni::bridge_name(instance_), cidr_, cluster_cidrs_)
                : net::nftables::no_masquerade(instance_, cidr_))
      .map_error([](const error& cause) { return error("nftables", cause); });
}

error_or<> pod_network::prepare() {
  std::lock_guard guard(mutex_);
  if (ready_) return {};
  const auto cidrs = cni::parse_pod_cidrs(cidr_);
  if (!cidrs) return tl::unexpected(cidrs.error());
  const auto bridge = cni::bridge_name(instance_);
  // Made here and not by the plugin: a bridge that it leaves half made stays broken, and a fixed hardware address
  // spares the pods a stale neighbour entry when ports come and go.
  if (auto made = netlink::make_bridge(bridge, cidrs->front().first_host(), mtu_); !made) return made;
  if (auto done = netlink::filter_bridge(bridge); !done) return done;
  if (auto done = masquerade(true); !done) return done;
  for (const auto& cidr : *cidrs) {
    (void)netlink::enable_forwarding(cidr.family());
    if (!cidr.base.v6) continue;
    // If the plugin added the gateway, the first pod would have to wait for duplicate address detection.
    const auto done = netlink::prepare_ipv6_device(bridge).and_then(
        [&] { return netlink::add_address(bridge, cidr.first_host(), cidr.bits); });
    if (!done) return done;
  }
  ready_ = true;
  return {};
}

void pod_network::doubt() {
  std::lock_guard guard(mutex_);
  ready_ = false;
}

std::vector<std::string> pod_network::remove() {
  std::vector<std::string> left;
  if (auto done = netlink::remove_link(cni::bridge_name(instance_)); !done) left.push_back(done.error().message());
  std::lock_guard guard(mutex_);
  if (auto done = masquerade(false); !done) left.push_back(done.error().message());
  return left;
}

cni::bridge_network pod_network::description(const std::string& cidr) const {
  const auto tunnel = netlink::find_link(policies::network::overlay_name(instance_)).value_or(std::nullopt);
  auto mtu = tunnel ? std::min(mtu_, tunnel->mtu) : mtu_;
  return {"troupe-" + instance_, cni::bridge_name(instance_), cidr, ipam_, mtu};
}

} // namespace troupe::actors::runtime
