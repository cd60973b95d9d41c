#pragma once
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

namespace troupe::net::http {

/// Counts each client's requests until the handler releases them, even if the client has disconnected. Otherwise a
/// client that reconnects could queue work without a limit. Thread safe.
class held_requests {
public:
  /// The indexes of a client's counters. Clients can share a counter, which matters only past the limit.
  struct client {
    client(std::string_view address, std::string_view credential);
    std::size_t of_address, of_credential;
  };

  /// Must not outlive the `held_requests` that it counts in.
  class ticket {
  public:
    ticket(held_requests& counts, client owner, std::int32_t weight)
        : counts_(&counts), owner_(owner), weight_(weight) {
      counts.add(owner, weight);
    }
    ticket(ticket&& other) noexcept
        : counts_(std::exchange(other.counts_, nullptr)), owner_(other.owner_), weight_(other.weight_) {}
    ~ticket() {
      if (counts_ != nullptr) counts_->add(owner_, -weight_);
    }

  private:
    held_requests* counts_;
    client owner_;
    std::int32_t weight_;
  };

  explicit held_requests(std::size_t limit) : limit_(static_cast<std::int64_t>(limit)) {}

  /// Past the limit, a credential that holds an eighth of it gets nothing. At twice the limit, so does an address with
  /// that share, because a user can create many tokens. At three times the limit, no client gets a ticket.
  /// A large request counts as `weight` requests.
  [[nodiscard]] std::optional<ticket> admit(client owner, std::int32_t weight = 1);

private:
  static constexpr std::size_t counters = 1024;
  void add(client owner, std::int32_t change) noexcept;

  const std::int64_t limit_;
  std::atomic<std::int64_t> total_{0};
  std::array<std::atomic<std::int32_t>, counters> by_address_{}, by_credential_{};
};

} // namespace troupe::net::http
