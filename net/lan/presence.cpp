#include "net/lan/presence.hpp"
#include "net/asio/guard.hpp"
#include "net/asio/operations.hpp"
#include "net/lan/relay.hpp"
#include "net/netlink/address.hpp"
#include "policies/text/address_span.hpp"
#include <algorithm>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cstring>
#include <ifaddrs.h>
#include <map>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <set>
#include <spdlog/spdlog.h>
#include <string_view>
#include <thread>

namespace troupe::net::lan {

namespace {

using descriptor = boost::asio::posix::stream_descriptor;
using policies::services::narrowed;
using std::chrono::steady_clock;

constexpr hardware_address everybody{0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
constexpr std::chrono::seconds lease_time{3}, renew_every{1}, interfaces_age_max{5};

class ethernet_presence final : public presence {
public:
  ethernet_presence(const address& of_node, listener heard, ipv4_mode mode)
      : of_node_(of_node), heard_(std::move(heard)), mode_(mode) {}

  error_or<> open() {
    for (auto [socket, type] :
         {std::pair<descriptor*, std::uint16_t>(&arp_, ETHERTYPE_ARP), {&nodes_, advertisement_ethertype}}) {
      const int made = ::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, htons(type));
      if (made < 0) return failure(error::from_errno("open a packet socket", errno));
      socket->assign(made);
      receive(*socket);
    }
    thread_ = std::thread([this] { run_guarded("lan", io_); });
    return {};
  }
  /// What was asked for before is still done.
  ~ethernet_presence() override {
    if (!thread_.joinable()) return;
    post_task(io_, [this] {
      take({});
      io_.stop();
    });
    thread_.join();
  }

  void hold(std::vector<address> addresses, std::vector<relay_rule> rules) override {
    post_task(io_, [this, all = std::move(addresses), relayed = std::move(rules)] {
      take({all.begin(), all.end()});
      relay_.set(relayed);
    });
  }
  void announce(std::vector<address> addresses) override {
    post_task(io_, [this, all = std::move(addresses)] {
      for (auto& each : all)
        if (auto* on = find(each)) is_ipv4(each) ? announce_ipv4(each, *on) : announce_ipv6(each, *on);
    });
  }
  void advertise(advertisement message) override {
    post_task(io_, [this, all = std::move(message)] {
      std::map<std::uint32_t, advertisement> by_interface;
      for (auto& claim : all.claims)
        if (auto* on = find(claim.address))
          by_interface.try_emplace(on->index, advertisement{all.node, {}}).first->second.claims.push_back(claim);
      for (auto& [index, part] : by_interface)
        for (auto& bytes : encode(part))
          send(advertisement_ethertype, index, everybody, bytes);
      if (steady_clock::now() - renewed_ >= renew_every) renew();
    });
  }

private:
  [[nodiscard]] bool is_leased(const address& own) const { return mode_ == ipv4_mode::assigned || !is_ipv4(own); }

  const interface* find(const address& wanted) {
    if (const auto now = steady_clock::now(); now - listed_ > interfaces_age_max) {
      interfaces_ = ethernet_interfaces();
      listed_ = now;
    }
    return interface_for(interfaces_, wanted, of_node_);
  }

  void take(std::set<address> addresses) {
    listed_ = {};
    for (auto& each : held_)
      if (auto* on = find(each); on && is_leased(each) && !addresses.contains(each))
        complain(netlink::remove_address({on->index, narrowed(each), narrowed(each).bits()}));
    held_ = std::move(addresses);
    for (auto& each : held_)
      if (!find(each)) complain(failure("no Ethernet interface is in the subnet of a load balancer address"));
    renew();
  }

  void renew() {
    renewed_ = steady_clock::now();
    for (auto& each : held_)
      if (auto* on = find(each); on && is_leased(each))
        complain(netlink::lease_address(on->index, narrowed(each), lease_time));
    relay_.open_missing();
  }

  /// Once for as long as it is the same.
  void complain(const error_or<>& done) {
    if (done || done.error().message() == complaint_) return;
    complaint_ = done.error().message();
    spdlog::warn("lan: not_answering error=\"{}\"", complaint_);
  }

  /// What is lost is said again.
  void send(std::uint16_t type, std::uint32_t index, const hardware_address& to, const frame& bytes) {
    sockaddr_ll link{};
    link.sll_family = AF_PACKET;
    link.sll_protocol = htons(type);
    link.sll_ifindex = static_cast<int>(index);
    link.sll_halen = static_cast<unsigned char>(to.size());
    std::ranges::copy(to, link.sll_addr);
    (void)::sendto(arp_.native_handle(), bytes.data(), bytes.size(), 0, reinterpret_cast<sockaddr*>(&link),
                   sizeof link);
  }

  /// As a request and as a reply: some hosts learn from the one alone, some from the other (RFC 5227, 3).
  void announce_ipv4(const address& own, const interface& on) {
    for (bool reply : {false, true})
      send(ETHERTYPE_ARP, on.index, everybody,
           encode(arp_message{reply, on.hardware, reply ? on.hardware : hardware_address{}, own, own}));
  }

  void announce_ipv6(const address& own, const interface& on) {
    const int socket = ::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);
    if (socket < 0) return complain(failure(error::from_errno("open an ICMPv6 socket", errno)));
    const int hops = 255, loop = 0;
    ::setsockopt(socket, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops);
    ::setsockopt(socket, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, &loop, sizeof loop);
    sockaddr_in6 all_nodes{};
    all_nodes.sin6_family = AF_INET6;
    all_nodes.sin6_scope_id = on.index;
    auto& group = all_nodes.sin6_addr.s6_addr; // ff02::1
    group[0] = 0xff, group[1] = 2, group[15] = 1;
    const auto bytes = neighbour_advertisement(own, on.hardware);
    (void)::sendto(socket, bytes.data(), bytes.size(), 0, reinterpret_cast<sockaddr*>(&all_nodes), sizeof all_nodes);
    ::close(socket);
  }

  void receive(descriptor& socket) {
    socket.async_wait(descriptor::wait_read, [this, &socket](const boost::system::error_code& error) {
      if (error) return;
      // A flood must leave time for the advertisements of this node.
      guarded("lan", [&] {
        for (int left = 64; left > 0 && read_frame(socket);)
          --left;
      });
      receive(socket);
    });
  }

  bool read_frame(descriptor& socket) {
    std::array<std::uint8_t, 1500> buffer;
    sockaddr_ll from{};
    socklen_t size = sizeof from;
    const auto length =
        ::recvfrom(socket.native_handle(), buffer.data(), buffer.size(), 0, reinterpret_cast<sockaddr*>(&from), &size);
    if (length < 0) return false;
    if (from.sll_pkttype != PACKET_HOST && from.sll_pkttype != PACKET_BROADCAST) return true;
    const auto bytes = std::span(buffer).first(static_cast<std::size_t>(length));
    const auto index = static_cast<std::uint32_t>(from.sll_ifindex);
    &socket == &arp_ ? answer(bytes, index) : pass_on(bytes, index);
    return true;
  }

  void answer(std::span<const std::uint8_t> bytes, std::uint32_t index) {
    auto asked = decode_arp(bytes);
    if (!asked || asked->reply || asked->sender == asked->target || !held_.contains(asked->target)) return;
    if (auto* on = find(asked->target); on && on->index == index)
      send(ETHERTYPE_ARP, index, asked->sender_hardware,
           encode(arp_message{true, on->hardware, asked->sender_hardware, asked->target, asked->sender}));
  }

  /// Pods, and nodes on other networks of this host, have no say about an address.
  void pass_on(std::span<const std::uint8_t> bytes, std::uint32_t index) {
    auto said = decode_advertisement(bytes);
    if (!said) return;
    std::erase_if(said->claims, [&](auto& claim) {
      auto* on = find(claim.address);
      return !on || on->index != index;
    });
    if (!said->claims.empty()) heard_(std::move(*said));
  }

  const address of_node_;
  const listener heard_;
  const ipv4_mode mode_;
  boost::asio::io_context io_{1};
  // All of these belong to the thread.
  descriptor arp_{io_}, nodes_{io_};
  relay relay_{io_};
  std::set<address> held_;
  std::vector<interface> interfaces_;
  steady_clock::time_point listed_{}, renewed_{};
  std::string complaint_;
  std::thread thread_;
};

} // namespace

error_or<std::unique_ptr<presence>> open_presence(const address& of_node, presence::listener heard, ipv4_mode mode) {
  auto made = std::make_unique<ethernet_presence>(of_node, std::move(heard), mode);
  if (auto opened = made->open(); !opened) return tl::unexpected(opened.error());
  return std::unique_ptr<presence>(std::move(made));
}

namespace {

address address_in(const sockaddr* socket) {
  address out{};
  if (socket->sa_family == AF_INET6) {
    std::memcpy(out.data(), &reinterpret_cast<const sockaddr_in6*>(socket)->sin6_addr, out.size());
    return out;
  }
  std::memcpy(out.data(), &reinterpret_cast<const sockaddr_in*>(socket)->sin_addr, 4);
  return mapped_ipv4(std::span(out).first<4>());
}

/// Single addresses are no networks: the ones that are answered for are such themselves.
bool is_within(const interface::network& network, const address& wanted) {
  if (is_ipv4(network.own) != is_ipv4(wanted) || network.mask.back() == 0xff) return false;
  for (std::size_t i = 0; i < wanted.size(); ++i)
    if (((wanted[i] ^ network.own[i]) & network.mask[i]) != 0) return false;
  return true;
}

} // namespace

std::vector<interface> ethernet_interfaces() {
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return {};
  std::map<std::string_view, interface> by_name;
  for (auto* each = all; each; each = each->ifa_next) {
    if (!each->ifa_addr || (each->ifa_flags & IFF_UP) == 0) continue;
    const std::string_view label = each->ifa_name;
    auto& found = by_name[label.substr(0, label.find(':'))];
    const auto family = each->ifa_addr->sa_family;
    if (auto* link = reinterpret_cast<const sockaddr_ll*>(each->ifa_addr); family == AF_PACKET) {
      if (link->sll_hatype != ARPHRD_ETHER) continue;
      found.index = static_cast<std::uint32_t>(link->sll_ifindex);
      std::copy_n(link->sll_addr, found.hardware.size(), found.hardware.begin());
    } else if ((family == AF_INET || family == AF_INET6) && each->ifa_netmask) {
      found.networks.push_back({address_in(each->ifa_addr), address_in(each->ifa_netmask)});
    }
  }
  std::vector<interface> out;
  for (auto& [name, found] : by_name)
    if (found.index != 0 && !found.networks.empty()) out.push_back(std::move(found));
  freeifaddrs(all);
  return out;
}

const interface* interface_for(const std::vector<interface>& all, const address& wanted, const address& of_node) {
  const interface* fallback = nullptr;
  for (auto& each : all)
    for (auto& network : each.networks) {
      if (is_within(network, wanted)) return &each;
      if (network.own == of_node) fallback = &each;
    }
  return fallback;
}

} // namespace troupe::net::lan
