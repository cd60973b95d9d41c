#include "net/discovery/search.hpp"
#include "net/asio/address.hpp"
#include "net/asio/operations.hpp"
#include "net/discovery/message.hpp"
#include <algorithm>
#include <array>
#include <boost/asio/ip/udp.hpp>
#include <netinet/in.h>
#include <sys/socket.h>

namespace troupe::net::discovery {

namespace asio = boost::asio;
using asio::ip::udp;
using boost::system::error_code;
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

  bool select_interface(unsigned index) {
    if (where.address.v6)
      return setsockopt(socket.native_handle(), IPPROTO_IPV6, IPV6_MULTICAST_IF, &index, sizeof index) == 0;
    ip_mreqn out{};
    out.imr_ifindex = static_cast<int>(index);
    return setsockopt(socket.native_handle(), IPPROTO_IP, IP_MULTICAST_IF, &out, sizeof out) == 0;
  }

  /// The time to live of multicasts is 1 unless told otherwise.
  void send() {
    const udp::endpoint to{to_asio(where.address), where.port};
    for (auto index : where.interfaces.empty() ? multicast_interfaces(where.address.family()) : where.interfaces) {
      if (!select_interface(index)) continue;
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
