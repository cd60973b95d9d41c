#pragma once
#include "net/dns/message.hpp"
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <random>
#include <tl/expected.hpp>
#include <unordered_map>

namespace troupe::net::dns {

/// Responses of upstream servers, cached as by CoreDNS with `cache 30`. Answers and denials have separate limits, so
/// that the many denials that search domains cause evict no answers. The least recently used entry is evicted first.
/// Not thread-safe.
class cache {
public:
  using time = std::chrono::steady_clock::time_point;
  /// Like `entries_max`, this applies to answers and to denials separately.
  static constexpr std::size_t bytes_max = 8 << 20;
  explicit cache(std::size_t entries_max) : max_(entries_max) {}

  /// Caches a response for its smallest TTL, but for 5 to 30 seconds, and returns it with that TTL in all records.
  /// SERVFAIL is cached for 5 seconds. Other errors, truncated responses and denials without an SOA are not cached.
  message put(message answer, time now);
  /// The response, with its remaining lifetime as the TTL.
  [[nodiscard]] std::optional<message> find(const question& q, time now);
  [[nodiscard]] std::size_t size() const noexcept { return index_.size(); }

private:
  struct entry {
    std::string key;
    message answer;
    time until;
    std::size_t bytes;
    bool denial;
  };
  struct partition {
    std::list<entry> order; ///< most recently used first
    std::size_t bytes = 0;
  };
  void erase(std::list<entry>::iterator at);

  std::size_t max_;
  std::array<partition, 2> partitions_; ///< indexed by `entry::denial`
  std::unordered_map<std::string, std::list<entry>::iterator> index_;
};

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
