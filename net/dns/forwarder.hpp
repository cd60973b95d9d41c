#pragma once
#include "net/dns/cache.hpp"
#include "net/dns/message.hpp"
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <random>
#include <tl/expected.hpp>

namespace troupe::net::dns {

using upstream_list = std::vector<boost::asio::ip::address>;

/// The defaults are those of CoreDNS with kubeadm's configuration.
struct forwarder_config {
  upstream_list upstreams; ///< in order of preference
  std::uint16_t port = 53;
  std::chrono::milliseconds timeout{2000};       ///< of one attempt
  std::chrono::milliseconds total_timeout{5000}; ///< after which no new attempt starts
  std::chrono::milliseconds health_check_interval{500};
  std::size_t in_flight_max = 1000; ///< further queries get REFUSED
  std::size_t cache_max = 10'000;
};

/// Forwards queries to upstream servers. A server that fails to respond is tried after all others until it passes a
/// health check. Use the forwarder only on the thread of its context, and destroy it after the context has stopped.
class forwarder {
public:
  /// Receives nothing if no server responded.
  using handler = std::function<void(std::optional<message>)>;
  forwarder(boost::asio::io_context& context, forwarder_config config, std::uint64_t seed);

  /// Responds at once from the cache, otherwise when a server has responded. `stream` selects TCP.
  void ask(const question& q, bool stream, handler done);
  /// Replaces the upstream servers and clears the cache.
  void use(upstream_list upstreams);
  [[nodiscard]] const upstream_list& upstreams() const noexcept { return config_.upstreams; }

private:
  struct upstream;
  struct query;
  message query_for(const question& q);
  void attempt(const std::shared_ptr<query>& pending);
  void on_response(const std::shared_ptr<query>& pending, message response);
  void finish(query& pending);
  void check_health(const std::shared_ptr<upstream>& server);

  boost::asio::io_context& context_;
  forwarder_config config_;
  std::mt19937_64 random_;
  cache cache_;
  std::vector<std::shared_ptr<upstream>> servers_;
  std::size_t in_flight_ = 0;
};

struct exchange_options {
  boost::asio::ip::address server;
  std::uint16_t port = 53;
  bool stream = false; ///< TCP instead of UDP
  std::chrono::milliseconds timeout{2000};
};

enum class exchange_error { timeout, unreachable };
using exchange_result = tl::expected<message, exchange_error>;

/// Sends one query to one server from a new socket, and so from a random port. Datagrams that do not match the query
/// are ignored. `done` is called once, and never before this function returns.
void exchange(boost::asio::io_context& context, const exchange_options& options, message query,
              std::function<void(exchange_result)> done);

} // namespace troupe::net::dns
