#pragma once
#include "net/dns/message.hpp"
#include <array>
#include <chrono>
#include <list>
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

} // namespace troupe::net::dns
