#pragma once
#include "net/dns/message.hpp"
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

namespace troupe::net::dns {

/// Counts what each client has under way, so that none takes the place of all others.
class client_budget {
public:
  explicit client_budget(std::size_t each) : each_(each) {}

  /// One more for that client; false if it has as many as it may. What was taken must be given back.
  [[nodiscard]] bool take(const text::ip_address& client);
  void give(const text::ip_address& client);
  /// How many clients have something under way.
  [[nodiscard]] std::size_t clients() const noexcept { return taken_.size(); }

private:
  std::size_t each_;
  std::map<text::ip_address, std::size_t> taken_; ///< never zero
};

/// The descriptors of a server's UDP socket and TCP listener. The server or the caller owns them.
struct server_sockets {
  int udp = -1, tcp = -1;
};

using response_observer = std::function<void(const text::ip_address& client, const message& response)>;

struct server_config {
  text::ip_address address;
  std::uint16_t port = 53;   ///< 0: any free one, the same for both transports
  std::size_t connections_max = 128;
  std::size_t in_flight_max = 2000;       ///< datagrams that wait for an answer; more are dropped
  /// Of one client: datagrams that wait, beyond which it is refused, and connections, beyond which they are closed.
  std::size_t client_in_flight_max = 200, client_connections_max = 32;
  std::chrono::milliseconds idle{10'000}; ///< of a connection
  bool free_bind = false;                 ///< The host need not have the address yet.
  /// Clients for which it returns false get no response at all. If null, all clients are served.
  std::function<bool(const text::ip_address& client)> admits{};
  bool paused = false; ///< Queries wait in the sockets until `resume` is called.
  /// Sockets of another server. If a pair is bound to `address` and `port`, this server uses copies of it.
  std::vector<server_sockets> shared{};
  response_observer on_response{}; ///< Sees each response of the resolver after it is sent. May be null.
};

/// Answers DNS over UDP and TCP. All of it runs on the thread of its context.
class server {
public:
  /// Called once for each question; must call the function once, then or later, from the same thread.
  using resolver = std::function<void(const message& asked, bool stream, std::function<void(message)> reply)>;
  [[nodiscard]] static error_or<server> listen(boost::asio::io_context& context, const server_config& config,
                                               resolver resolve);
  server(server&&) noexcept;
  server& operator=(server&&) noexcept;
  ~server(); ///< Closes all sockets; answers that come later go nowhere.
  [[nodiscard]] std::uint16_t port() const;
  [[nodiscard]] server_sockets sockets() const;
  /// Whether the sockets are from `server_config::shared`.
  [[nodiscard]] bool shares_sockets() const;
  void resume();
  /// Leaves new queries and connections to another server with the same sockets.
  void drain();
  /// Whether all queries that were read before `drain` have their responses.
  [[nodiscard]] bool is_drained() const;

private:
  struct core;
  class connection;
  explicit server(std::shared_ptr<core> c);
  std::shared_ptr<core> core_;
};

/// What is wrong with a question before anybody looks at its name; nothing if it is fine.
[[nodiscard]] std::optional<rcode> refusal(const message& asked);
/// Room for an answer over UDP: 512 bytes, or what the client takes, at most 1232 so that it is never in fragments.
[[nodiscard]] std::size_t datagram_room(const message& asked);

} // namespace troupe::net::dns
