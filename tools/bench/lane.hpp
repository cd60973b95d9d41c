#pragma once
#include "net/tls/channel.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/load_plan.hpp"
#include "tools/bench/request_pattern.hpp"
#include "tools/bench/response_scan.hpp"
#include "tools/client/endpoint.hpp"
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::tools::bench {

class lane;
class link;

/// What links of this thread are read into: the lanes of a poller read one after another.
[[nodiscard]] std::span<char> receive_buffer();

/// Makes connections to one server, with TLS settings that are read once.
class dialer {
public:
  /// `alpn` may be empty. The error is a sentence.
  [[nodiscard]] static error_or<dialer> make(endpoint to, const std::vector<std::string>& alpn);
  /// Connects and shakes hands, blocking for at most ten seconds. From any thread. The error is a sentence.
  [[nodiscard]] error_or<std::unique_ptr<link>> open() const;
  [[nodiscard]] const endpoint& to() const noexcept { return to_; }

private:
  dialer(endpoint to, std::optional<net::tls::context> tls) : to_(std::move(to)), tls_(std::move(tls)) {}
  endpoint to_;
  std::optional<net::tls::context> tls_;
};

/// One connection to the server: a non-blocking socket, TLS if wanted, and the bytes that the kernel has not taken yet.
class link {
public:
  ~link();
  link(link&&) = delete;

  /// Sends now what can be sent and keeps the rest. False: the connection is broken.
  [[nodiscard]] bool send(std::string_view bytes);
  /// Sends more of what was kept.
  [[nodiscard]] bool flush();
  [[nodiscard]] bool has_pending() const noexcept { return !pending_.empty(); }
  [[nodiscard]] net::tls::outcome receive(std::span<char> into) { return channel_->read(into); }
  /// True if received bytes wait inside TLS, for which the socket does not signal.
  [[nodiscard]] bool has_buffered() const noexcept { return channel_->has_buffered(); }
  [[nodiscard]] int descriptor() const noexcept { return descriptor_; }
  [[nodiscard]] std::string_view alpn() const noexcept { return channel_->alpn(); }

private:
  friend class dialer;
  explicit link(int descriptor) : descriptor_(descriptor) {}
  int descriptor_;
  std::unique_ptr<net::tls::channel> channel_;
  std::string pending_;
};

/// Calls back when sockets are ready: epoll, level-triggered, so that a request costs no registration.
class poller {
public:
  poller();
  ~poller();
  poller(poller&&) = delete;

  void add(int descriptor, lane* who);
  void want_write(int descriptor, lane* who, bool wanted);
  void remove(int descriptor);
  /// Waits for at most `limit_ms`, then calls `lane::ready` for each socket that is ready.
  void dispatch(int limit_ms);

private:
  int descriptor_;
};

/// One request in flight: gets the status, the body, and then the end of its answer.
class call : public body_sink {
public:
  /// The last that it hears. False: the connection broke before the answer was complete.
  virtual void ended(bool complete) = 0;
};

/// One connection that carries requests; all on the thread of its poller. Calls must outlive the lane or their end.
class lane {
public:
  lane(std::unique_ptr<link> over, poller& events);
  virtual ~lane();
  /// Takes a request; its bytes are sent by `settle` at the latest. Not for more than the lane's streams at a time.
  virtual void submit(const wire_request& what, call& who) = 0;
  /// Sends what was submitted since the last time.
  virtual void settle() = 0;
  /// The socket is ready. Ends of calls come from here.
  virtual void ready(bool readable, bool writable) = 0;
  /// False once the connection is lost, or the server lets it end: then calls in flight still hear their end, but new
  /// requests need a new lane.
  [[nodiscard]] bool accepts() const noexcept { return !broken_ && !going_; }

protected:
  /// Makes the poller report a writable socket for as long as the link has unsent bytes.
  void watch_writable();

  std::unique_ptr<link> link_;
  bool broken_ = false;
  bool going_ = false; ///< The server has announced that it will close the connection.

private:
  poller& events_;
  bool wants_write_ = false;
};

/// Opens a connection for that protocol and registers it. The error is a sentence.
[[nodiscard]] error_or<std::unique_ptr<lane>> open_lane(const dialer& to, wire how, poller& events);
/// The protocols to offer by ALPN for `how`.
[[nodiscard]] std::vector<std::string> protocols_of(wire how);

} // namespace troupe::tools::bench

struct nghttp2_session;

namespace troupe::tools::bench {

/// Bodies of this type are gRPC messages. A call that fails ends with the status 1000 + its gRPC code, and its message
/// as data.
inline constexpr std::string_view grpc_content = "application/grpc";
inline constexpr int grpc_status_base = 1000;

/// HTTP/2: many requests at a time on one connection.
class h2_lane final : public lane {
public:
  h2_lane(std::unique_ptr<link> over, poller& events, const endpoint& to);
  ~h2_lane() override;

  void submit(const wire_request& what, call& who) override;
  void settle() override;
  void ready(bool readable, bool writable) override;

private:
  /// A request on its way: its body must lie still until it is sent.
  struct stream {
    call* who = nullptr;
    std::string body;
    std::size_t sent = 0;
    int status = 0;
  };
  struct callbacks;
  void fail();
  void close(stream* s, bool complete);

  nghttp2_session* session_ = nullptr;
  std::string authority_, authorization_, scheme_;
  std::set<stream*> streams_;
  std::vector<std::unique_ptr<stream>> spare_;
  std::string output_;
};

} // namespace troupe::tools::bench
