#pragma once
#include "net/link/basp_filter.hpp"
#include "net/link/send_queue.hpp"
#include "net/link/throttle.hpp"
#include "net/tls/channel.hpp"
#include "policies/text/error.hpp"
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace troupe::net::link {

namespace asio = boost::asio;

/// What the peer's verified certificate says.
struct peer_subject {
  std::string common_name;
  std::vector<std::string> organizations, dns_names;
};

/// When something is said: what may come `soon` goes with what follows, or a few milliseconds later by itself.
enum class haste : std::uint8_t { now, soon };

/// What the actors of a link need of a connection to a peer that has proved who it is. Simulation has its own.
class channel {
public:
  virtual ~channel() = default;
  [[nodiscard]] virtual const peer_subject& peer() const noexcept = 0;
  [[nodiscard]] virtual std::string address() const = 0;
  /// Starts the traffic, once. Answers the descriptor of the other end of the local socket, which the caller owns.
  /// `closed` runs once, on the endpoint's thread.
  [[nodiscard]] virtual error_or<int> attach(judge j, std::function<void()> closed) = 0;
  virtual void close() = 0;
  /// The peer has come to the point: the link may stay for as long as both want.
  virtual void settled() {}
  /// Before `attach`: lets the peer say things past CAF, which are heard on the endpoint's thread. A peer that does so
  /// without it is closed.
  virtual void hear(hearer) {}
  /// Call this before `attach`. The condition is polled on the endpoint's thread, and the peer waits while it is true.
  virtual void pause_reading_while(const std::function<bool()>&) {}
  /// Says something past CAF, from any thread; it gets lost with the connection. False: this peer would not understand.
  [[nodiscard]] virtual bool say(std::uint64_t, std::string_view, haste) { return false; }
  /// Names the peer's process for `is_congested`.
  virtual void set_process(const std::string&) {}
  /// The memory of unsent and partly received messages. Thread safe.
  [[nodiscard]] virtual std::size_t queued_bytes() { return 0; }
  /// The bytes that were received or queued for sending since the previous call. Thread safe.
  [[nodiscard]] virtual std::size_t take_traffic_bytes() { return 0; }
  /// Describes the latest overflow of a queue since the previous call, or returns an empty string. Thread safe.
  [[nodiscard]] virtual std::string_view take_overflow() { return {}; }
};
using channel_ptr = std::shared_ptr<channel>;

/// What the two sides of a handshake agree upon by ALPN (RFC 7301): people get HTTP; nodes tell each other that they
/// know frames past CAF's, which older ones do not.
inline constexpr std::string_view http_protocol = "http/1.1", aside_protocol = "troupe/aside";

/// A TLS connection whose other side has proved that it belongs to the cluster. Its bytes go through the filter to a
/// local socket, of which CAF holds the other end. Lives on the endpoint's thread; `close`, `attach`, `settled` and
/// `say` may come from any thread.
class connection final : public channel, public std::enable_shared_from_this<connection> {
public:
  using done_handler = std::function<void(std::optional<std::string>)>;

  /// For `silence` see endpoint_config.
  connection(asio::ip::tcp::socket socket, std::chrono::milliseconds silence, std::shared_ptr<send_budget> budget);

  /// On the endpoint's thread: shakes hands, or fails after `limit`. The error is a sentence.
  void handshake(const tls::context& context, tls::role side, std::chrono::milliseconds limit, done_handler done);
  [[nodiscard]] const peer_subject& peer() const noexcept override { return peer_; }
  [[nodiscard]] std::string address() const override { return address_; }
  [[nodiscard]] error_or<int> attach(judge j, std::function<void()> closed) override;
  void close() override;
  void settled() override;
  void hear(hearer h) override { hearer_ = std::move(h); }
  void pause_reading_while(const std::function<bool()>& condition) override { must_pause_ = condition; }
  /// What is short is sent before it returns, by the thread that says it.
  [[nodiscard]] bool say(std::uint64_t to, std::string_view said, haste h) override;
  void set_process(const std::string& process) override;
  [[nodiscard]] std::size_t queued_bytes() override;
  [[nodiscard]] std::size_t take_traffic_bytes() override { return traffic_.exchange(0); }
  [[nodiscard]] std::string_view take_overflow() override { return overflow_.exchange(""); }
  /// The peer has asked for HTTP by ALPN: it is no node that wants a link, but somebody with a question.
  [[nodiscard]] bool speaks_http() const noexcept { return speaks_http_; }
  /// Instead of `attach`, for such a peer: the local socket gets and gives the bytes as they are, and only its ends end
  /// the connection, not the peer's silence.
  [[nodiscard]] error_or<int> relay();
  /// On the endpoint's thread, after the handshake: closes it after `limit` unless it is `settled` before.
  void expect_settled(std::chrono::milliseconds limit);
  /// After the handshake: whether the peer's certificate is from a CA that `current` does not trust.
  [[nodiscard]] bool is_revoked_by(const tls::context& current);
  /// Is let go of when the connection is destroyed: its place among those that are counted.
  void keep(std::shared_ptr<void> place) { place_ = std::move(place); }

private:
  // These continue on the endpoint's thread. Each has one handler type, so that Asio is instantiated once for it.
  using step = void (connection::*)();
  void dispatch(std::function<void()> task);
  void post(step next);
  void await(asio::socket_base::wait_type direction, step next);

  void go_on(done_handler done);
  void read_peer();
  [[nodiscard]] error_or<int> begin(std::unique_ptr<basp_filter> filter, std::function<void()> closed);
  void inbound(), read(), pause_reading();
  void report_violation();
  void throttle_reading(std::size_t received_bytes);
  void outbound(), pass(std::string_view said, std::uint64_t open), resume_output();
  void flush(), write(), write_soon(), await_writable(), unblock();
  void listen_for_life(std::chrono::steady_clock::time_point until);
  void shut();

  asio::ip::tcp::socket socket_;
  asio::local::stream_protocol::socket local_;
  asio::steady_timer timer_, life_, soon_, resume_;
  std::chrono::milliseconds silence_;
  std::chrono::steady_clock::time_point heard_; ///< when bytes came, or when it began to wait for them
  std::string address_;
  peer_subject peer_;
  std::unique_ptr<basp_filter> filter_; ///< null: everything passes
  std::function<void()> closed_;
  bool settled_ = false, speaks_http_ = false, knows_asides_ = false;
  bool listening_ = false; ///< it waits for the peer, not for the own side
  bool held_ = false;      ///< Further output goes to `backlog_`, or waits in the local socket of a relay.
  bool output_ended_ = false; ///< The connection closes when `backlog_` is sent.
  send_queue backlog_;
  std::atomic<std::size_t> partly_received_{0}, traffic_{0};
  std::atomic<const char*> overflow_{""};
  std::vector<char> in_, out_; ///< empty until there is traffic: strangers get none
  std::vector<unsigned char> clean_;
  hearer hearer_;
  std::function<bool()> must_pause_;
  std::chrono::milliseconds paused_for_{0};
  throttle throttle_;
  std::chrono::steady_clock::time_point next_read_; ///< Set while `throttle_` delays the next read
  std::shared_ptr<void> place_;

  std::mutex mutex_; ///< guards what follows
  std::unique_ptr<tls::channel> tls_;
  bool shut_ = false;      ///< the endpoint's thread alone changes it, and need not lock to look
  std::string waiting_;    ///< bytes to be sent, in this order
  std::size_t sent_ = 0;   ///< of these
  std::size_t passed_ = 0; ///< where in them CAF's last ones end
  std::string asides_;     ///< frames that wait for the end of CAF's
  bool midway_ = false;    ///< `waiting_` ends within a frame of CAF's
  bool blocked_ = false;   ///< the socket is full, and the endpoint's thread waits until it is not
  bool write_due_ = false; ///< `write` is on its way
  bool soon_due_ = false;  ///< `soon_` runs
  bool said_soon_ = false; ///< since it was set
};

} // namespace troupe::net::link
