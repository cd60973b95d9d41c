#pragma once
#include "net/http/connection_budget.hpp"
#include "net/http/loop.hpp"
#include "net/http/server.hpp"
#include <atomic>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>

namespace troupe::net::http {

/// Limits the total size of the request bodies that are being handled, because handling one takes several times its
/// size in memory. Further requests wait in order. A body that is larger than the limit is handled alone. Thread safe.
class body_queue : public std::enable_shared_from_this<body_queue> {
public:
  /// A request counts as being handled until its ticket is destroyed.
  using ticket = std::shared_ptr<void>;
  struct entry {
    std::size_t bytes = 0;
    std::function<void(ticket)> start; ///< Runs on any thread.
    std::function<bool()> abandoned;   ///< Whether the client has disconnected
  };

  explicit body_queue(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Returns null if the request must wait.
  [[nodiscard]] ticket try_start(std::size_t bytes);
  void enqueue(entry request);

private:
  [[nodiscard]] bool fits(std::size_t bytes) const { return active_bytes_ == 0 || active_bytes_ + bytes <= bytes_max_; }
  [[nodiscard]] ticket issue(std::size_t bytes);
  void release(std::size_t bytes);

  const std::size_t bytes_max_;
  std::mutex mutex_;
  std::size_t active_bytes_ = 0, bytes_since_sweep_ = 0;
  std::list<entry> waiting_;
  bool starting_ = false;
};

class exchange;

/// Requests of strangers have a small budget of their own: nobody whom we know waits for them.
enum class sender : std::uint8_t { known, stranger };

/// What all connections of one server share. Immutable but for the counters and `draining`.
struct server_core {
  server_config config;
  server::handler on_request;
  std::shared_ptr<body_queue> bodies;             ///< Null without `handled_bytes_max`
  std::shared_ptr<connection_budget> connections; ///< Null without `connection_bytes_max`
  std::atomic<bool> draining{false};
  struct {
    std::atomic<std::uint64_t> requests_in_flight{0}, buffered_bytes{0}, strangers_bytes{0}, handshake_failures{0},
        requests{0}, bad_requests{0}, timeouts{0}, slow_streams_closed{0}, unread_bytes{0};
  } counters;

  [[nodiscard]] error_body describe(int status, std::string_view message) const;
  /// The fields of an answer that says so.
  [[nodiscard]] static headers refusal_fields(int status, const error_body& body);
  /// Passes a complete request to the handler, at once or when its body fits into `handled_bytes_max`.
  /// `account` may be null.
  void dispatch(loop& io, connection_account* account, request complete, const std::shared_ptr<exchange>& to) const;
  /// Reserves room for a part of a request; false if the server as a whole holds too much of such senders.
  [[nodiscard]] bool reserve(std::size_t bytes, sender whose) noexcept;
  void release(std::size_t bytes, sender whose) noexcept;
  [[nodiscard]] std::chrono::milliseconds body_timeout(sender whose) const noexcept;
  /// As long as nothing but the connection is known.
  [[nodiscard]] sender first_look(const http::peer& at) const noexcept;

private:
  /// If the handler throws, the client gets a 500.
  void handle(loop& io, request what, const responder& answer) const;
  void reject_as_too_many(const responder& answer, std::string_view message) const;
  [[nodiscard]] std::atomic<std::uint64_t>& held(sender whose) noexcept;
};

/// So much of a head is not counted: usual ones need no room to be there.
inline constexpr std::size_t free_head_bytes = 8UL * 1024;

/// What a request holds of that room. Gives it back at its end.
class holding {
public:
  holding(server_core& core, sender whose) : core_(core), whose_(whose) {}
  ~holding() { give_back(); }
  holding(const holding&) = delete;

  /// False if there is no room.
  [[nodiscard]] bool add(std::size_t bytes) noexcept;
  /// Counts what is held against another budget from now on; false if it has no room.
  [[nodiscard]] bool pass_to(sender whose) noexcept;
  void give_back() noexcept;
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  [[nodiscard]] sender whose() const noexcept { return whose_; }

private:
  server_core& core_;
  sender whose_;
  std::size_t bytes_ = 0;
};

/// Of one connection: most of its requests come with the same credentials, which are looked at once.
class acquaintance {
public:
  [[nodiscard]] sender of(const server_core& core, const request& head);
  /// Records a valid token as the connection's credential, unless it has one. `account` may be null.
  void identify(connection_account* account, const server_core& core, const request& head);

private:
  bool known_ = false;
  std::string authorization_; ///< of the last one who was known
};

inline constexpr std::string_view no_room = "too many request bytes in memory";
/// The words that Kubernetes uses for a body above the limit.
[[nodiscard]] std::string too_large_message(std::size_t limit);

} // namespace troupe::net::http
