#pragma once
#include "net/http/held_requests.hpp"
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace troupe::net::http {

class connection;
class connection_account;
class loop;
struct request;

/// Limits the memory and the number of a server's connections. Past either limit, it closes connections of the clients
/// that hold the most, so that a flood cannot lock out other clients. Thread safe.
class connection_budget : public std::enable_shared_from_this<connection_budget> {
public:
  /// Estimates of the TLS and protocol state, and of a request with the actor that serves it.
  static constexpr std::size_t connection_bytes = std::size_t{64} << 10, request_bytes = std::size_t{16} << 10;

  /// Estimates what the handler adds to `request_bytes` by parsing the target and the fields. A selector or a command
  /// line becomes a list with an element for each separator.
  [[nodiscard]] static std::size_t parsed_head_bytes(const request& head) noexcept;

  connection_budget(std::size_t bytes_max, std::size_t count_max)
      : bytes_max_(bytes_max), count_max_(count_max), requests_(bytes_max / request_bytes) {}

  /// Counts a connection until the result is destroyed. Call it on the connection's thread.
  [[nodiscard]] std::shared_ptr<connection_account> open(connection& link, std::string address);
  [[nodiscard]] std::uint64_t evictions() const noexcept { return evictions_; }

private:
  friend class connection_account;
  struct entry {
    std::weak_ptr<connection> link;
    std::shared_ptr<loop> io;
    std::string address, credential;
    std::atomic<std::size_t> bytes{0};
    std::atomic<bool> is_evicted{false};
  };

  void schedule_eviction(loop& io);
  void evict();

  const std::size_t bytes_max_, count_max_;
  held_requests requests_;
  std::atomic<std::size_t> bytes_{0};
  std::atomic<std::uint64_t> evictions_{0};
  std::atomic<bool> is_eviction_scheduled_{false};
  std::mutex mutex_;
  std::list<entry> entries_; ///< The oldest is first.
};

/// One connection's part of the budget. Only the connection's thread may use it.
class connection_account {
public:
  connection_account(std::shared_ptr<connection_budget> budget, std::list<connection_budget::entry>::iterator entry)
      : budget_(std::move(budget)), entry_(entry), client_(entry->address, {}) {}
  ~connection_account();
  connection_account(const connection_account&) = delete;
  connection_account& operator=(const connection_account&) = delete;

  [[nodiscard]] bool is_identified() const noexcept { return !entry_->credential.empty(); }
  void identify(std::string credential);
  /// Returns nothing if the handler holds too many requests of this client.
  [[nodiscard]] std::optional<held_requests::ticket> admit(const request& head);
  /// Returns the bytes that were counted. One large response must not exceed the budget by itself, so that is less.
  std::size_t add(std::size_t bytes);
  void remove(std::size_t bytes) noexcept;

private:
  std::shared_ptr<connection_budget> budget_;
  std::list<connection_budget::entry>::iterator entry_;
  held_requests::client client_;
};

/// What a request or an unread response adds to an account. It does nothing if the account is null.
class connection_charge {
public:
  explicit connection_charge(std::shared_ptr<connection_account> account) : account_(std::move(account)) {}
  ~connection_charge() { release(); }
  connection_charge(const connection_charge&) = delete;
  connection_charge& operator=(const connection_charge&) = delete;

  void add(std::size_t bytes) {
    if (account_) bytes_ += account_->add(bytes);
  }
  /// Leaves the bytes in the account until the connection ends.
  void keep() noexcept { bytes_ = 0; }
  void release() noexcept {
    if (account_) account_->remove(std::exchange(bytes_, 0));
  }

private:
  std::shared_ptr<connection_account> account_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::net::http
