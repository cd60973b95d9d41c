#include "net/discovery/multicast.hpp"
#include "net/asio/address.hpp"
#include "net/asio/guard.hpp"
#include "net/asio/operations.hpp"
#include "net/discovery/message.hpp"
#include <algorithm>
#include <array>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <cstring>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <set>
#include <sys/socket.h>

namespace troupe::net::discovery {

group ipv6_group() {
  group out;
  out.address = text::ip_address::from_number(text::ip_family::ipv6, text::uint128{0xff02} << 112 | 0x7472'6f75);
  return out;
}

std::vector<unsigned> multicast_interfaces(text::ip_family family) {
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return {};
  std::set<unsigned> out;
  for (auto* each = all; each; each = each->ifa_next) {
    constexpr unsigned wanted = IFF_UP | IFF_MULTICAST;
    if (!each->ifa_addr || each->ifa_addr->sa_family != (family == text::ip_family::ipv6 ? AF_INET6 : AF_INET))
      continue;
    if ((each->ifa_flags & wanted) != wanted || (each->ifa_flags & IFF_LOOPBACK) != 0) continue;
    if (auto index = if_nametoindex(each->ifa_name); index != 0) out.insert(index);
  }
  freeifaddrs(all);
  return {out.begin(), out.end()};
}

namespace asio = boost::asio;
using asio::ip::udp;
using boost::system::error_code;

namespace {

constexpr auto look_again = std::chrono::seconds(10);

template <class Value> bool set(udp::socket& socket, int level, int name, const Value& value) {
  return setsockopt(socket.native_handle(), level, name, &value, sizeof value) == 0;
}

bool select_interface(udp::socket& socket, const text::ip_address& address, unsigned index) {
  if (address.v6) return set(socket, IPPROTO_IPV6, IPV6_MULTICAST_IF, index);
  ip_mreqn request{};
  request.imr_ifindex = static_cast<int>(index);
  return set(socket, IPPROTO_IP, IP_MULTICAST_IF, request);
}

bool is_offline_or_congested(int code) {
  constexpr std::array codes{ENETDOWN, ENETUNREACH, EHOSTUNREACH, ENODEV, ENXIO, EADDRNOTAVAIL, EAGAIN, ENOBUFS};
  return std::ranges::find(codes, code) != codes.end();
}

bool join_group(udp::socket& socket, const text::ip_address& address, unsigned interface) {
  if (address.v6) {
    ipv6_mreq request{};
    std::memcpy(&request.ipv6mr_multiaddr, address.bytes.data(), address.size());
    request.ipv6mr_interface = interface;
    return set(socket, IPPROTO_IPV6, IPV6_ADD_MEMBERSHIP, request);
  }
  ip_mreqn request{};
  request.imr_multiaddr.s_addr = htonl(address.v4());
  request.imr_ifindex = static_cast<int>(interface);
  return set(socket, IPPROTO_IP, IP_ADD_MEMBERSHIP, request);
}

} // namespace

struct listener::core : std::enable_shared_from_this<core> {
  core(asio::io_context& context, const group& g, handler h)
    : where(g), handle(std::move(h)), socket(context), timer(context) {}

  error_code open();
  void join();
  void receive();
  void answer(std::size_t size);
  void close();

  group where;
  handler handle;
  udp::socket socket;
  asio::steady_timer timer;
  std::set<unsigned> joined; ///< indexes of interfaces
  std::array<char, datagram_max + 1> buffer; ///< one byte more than what counts, so that more is noticed
  udp::endpoint from;
  bool closed = false;
};

error_code listener::core::open() {
  error_code e;
  const bool v6 = where.address.v6;
  socket.open(v6 ? udp::v6() : udp::v4(), e);
  if (!e) socket.set_option(udp::socket::reuse_address(true), e);
  if (!e && v6) socket.set_option(asio::ip::v6_only(true), e);
  // Bound to the group: what is sent to the port of this host alone does not arrive at all. Binding to a link-local
  // IPv6 group would select a single interface, so `answer` checks the sender instead.
  if (!e) socket.bind({v6 ? asio::ip::address_v6::any() : to_asio(where.address), where.port}, e);
  if (!e) socket.non_blocking(true, e);
  if (e || v6) return e;
  // Answers stay on the network of the question too; groups of others' sockets are not heard.
  if (!set(socket, IPPROTO_IP, IP_TTL, 1) || !set(socket, IPPROTO_IP, IP_MULTICAST_ALL, 0))
    return {errno, boost::system::system_category()};
  return {};
}

void listener::core::join() {
  auto found = where.interfaces.empty() ? multicast_interfaces(where.address.family()) : where.interfaces;
  std::set<unsigned> now(found.begin(), found.end());
  // A member stays one while its interface is down, and none when it is gone for good.
  std::erase_if(joined, [&](unsigned each) { return !now.contains(each); });
  for (auto index : found) {
    if (joined.contains(index)) continue;
    if (join_group(socket, where.address, index) || errno == EADDRINUSE) joined.insert(index);
  }
  start_timer(timer, look_again, [self = shared_from_this()] {
    if (!self->closed) self->join();
  });
}

void listener::core::receive() {
  socket.async_receive_from(asio::buffer(buffer), from, [self = shared_from_this()](error_code e, std::size_t n) {
    if (self->closed) return;
    if (!e) guarded("discovery", [&] { self->answer(n); });
    self->receive(); // An error here is an earlier answer that came back.
  });
}

void listener::core::answer(std::size_t size) {
  if (size > datagram_max || (where.address.v6 && !from_asio(from.address()).link_local())) return;
  auto reply = handle({buffer.data(), size}, from.address().to_string(), std::chrono::steady_clock::now());
  error_code ignored; // An answer that finds no room is lost, as on the way: the question is repeated.
  if (reply) socket.send_to(asio::buffer(*reply), from, 0, ignored);
}

void listener::core::close() {
  closed = true;
  error_code ignored;
  socket.close(ignored);
  timer.cancel();
}

listener::listener(std::shared_ptr<core> c) : core_(std::move(c)) {}
listener::listener(listener&&) noexcept = default;
listener& listener::operator=(listener&& other) noexcept {
  std::swap(core_, other.core_);
  return *this;
}
listener::~listener() {
  if (core_) core_->close();
}
std::uint16_t listener::port() const { return core_->socket.local_endpoint().port(); }

error_or<> listener::send(std::string_view datagram) {
  const udp::endpoint to{to_asio(core_->where.address), port()};
  error_code rejection;
  bool is_sent = false;
  for (const auto index : core_->joined) {
    error_code e;
    if (select_interface(core_->socket, core_->where.address, index))
      core_->socket.send_to(asio::buffer(datagram.data(), datagram.size()), to, 0, e);
    else
      e.assign(errno, boost::system::system_category());
    if (!e)
      is_sent = true;
    else if (!is_offline_or_congested(e.value()))
      rejection = e;
  }
  if (is_sent || !rejection) return {};
  return failure(
      fmt::format("send to {} port {} (UDP): {}", core_->where.address.to_string(), to.port(), rejection.message()));
}

error_or<listener> listener::open(asio::io_context& context, const group& where, handler handle) {
  auto c = std::make_shared<core>(context, where, std::move(handle));
  if (auto e = c->open(); e)
    return failure(fmt::format("listen for discovery on {} port {} (UDP): {}", where.address.to_string(), where.port,
                               e.message()));
  c->join();
  c->receive();
  return listener(std::move(c));
}

using clock = std::chrono::steady_clock;

namespace {

/// The search in one group: a socket, the questions and what comes back.
struct asking {
  const group& where;
  std::chrono::milliseconds repeat;
  const std::function<std::string()>& make_query;
  const answer_taker& take;
  asio::io_context& context;
  clock::time_point& end;
  udp::socket socket{context};
  asio::steady_timer timer{context};
  std::array<char, datagram_max + 1> buffer{};
  udp::endpoint from{};
  std::size_t sent = 0;

  error_code start() {
    error_code e;
    const udp::endpoint any(where.address.v6 ? udp::v6() : udp::v4(), 0);
    socket.open(any.protocol(), e);
    if (!e) socket.bind(any, e);
    if (!e) socket.non_blocking(true, e);
    if (e) return e;
    send();
    receive();
    return e;
  }

  /// The time to live of multicasts is 1 unless told otherwise.
  void send() {
    const udp::endpoint to{to_asio(where.address), where.port};
    for (auto index : where.interfaces.empty() ? multicast_interfaces(where.address.family()) : where.interfaces) {
      if (!select_interface(socket, where.address, index)) continue;
      error_code e;
      socket.send_to(asio::buffer(make_query()), to, 0, e);
      if (!e) ++sent;
    }
    start_timer(timer, repeat, [this] { send(); });
  }

  void receive() {
    socket.async_receive_from(asio::buffer(buffer), from, [this](error_code e, std::size_t n) {
      if (!e && n <= datagram_max)
        if (auto more = take({buffer.data(), n}, from.address().to_string()))
          end = std::min(end, clock::now() + *more);
      receive(); // An error is a query that came back.
    });
  }
};

} // namespace

error_or<std::size_t> search(const search_config& config, const std::function<std::string()>& make_query,
                             const answer_taker& take) {
  asio::io_context context{1};
  auto end = clock::now() + config.limit;
  asking first{config.where, config.repeat, make_query, take, context, end};
  asking second{config.also ? *config.also : config.where, config.repeat, make_query, take, context, end};
  if (auto e = first.start(); e) return failure("open a UDP socket: " + e.message());
  if (config.also) (void)second.start();
  while (clock::now() < end) context.run_one_until(end);
  return first.sent + second.sent;
}

} // namespace troupe::net::discovery
