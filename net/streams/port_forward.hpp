#pragma once
#include "net/http/byte_stream.hpp"
#include "net/spdy/session.hpp"
#include "net/streams/remote_streams.hpp"
#include "net/websocket/channels.hpp"
#include "net/websocket/session.hpp"
#include <atomic>
#include <map>
#include <mutex>
#include <vector>

namespace troupe::net::streams {

/// What a client does on one forwarded connection, told on the I/O thread; must not block.
struct forward_callbacks {
  std::function<void(std::string_view)> on_data;
  std::function<void()> on_end;   ///< the client sends no more
  std::function<void()> on_close; ///< reset by the client, or the session is over. The last call, unless ended by us.
};

/// One connection of a port-forward session: a pair of data and error streams. All calls are thread-safe.
class forwarded_connection {
public:
  virtual ~forwarded_connection() = default;
  virtual std::optional<std::size_t> write(std::string_view bytes) = 0;
  virtual void on_drained(std::function<void()> callback) = 0;
  /// Stops and restarts delivery. The connections of a session share one wire without flow control, so that all of them
  /// stop until the last that paused resumes.
  virtual void pause() = 0;
  virtual void resume() = 0;
  /// The target sends no more; ends the connection.
  virtual void end() = 0;
  /// Tells the client why forwarding failed, in words for its user, and ends the connection.
  virtual void fail(std::string_view message) = 0;
};
using forwarded_connection_ptr = std::shared_ptr<forwarded_connection>;

struct forward_acceptor {
  /// A new connection to `port` of the pod.
  std::function<forward_callbacks(std::uint16_t port, forwarded_connection_ptr)> on_connection;
  /// The session is over.
  std::function<void()> on_close;
};

/// Upgrades a request for port-forward: SPDY/3.1 (`portforward.k8s.io`), raw or inside the messages of a WebSocket
/// (`SPDY/3.1+portforward.k8s.io`), or the channels of a WebSocket (`v4.channel.k8s.io`, also in base64 or without a
/// name) for the ports that the query names. The session lives until the client goes.
[[nodiscard]] tl::expected<void, refusal> accept_port_forward(const http::request& what, const http::responder& answer,
                                                              forward_acceptor acceptor);

class channel_forward;

/// The connection to one of the ports.
class channel_pair final : public forwarded_connection {
public:
  channel_pair(std::shared_ptr<channel_forward> session, std::size_t at) : session_(std::move(session)), at_(at) {}
  ~channel_pair() override;
  std::optional<std::size_t> write(std::string_view bytes) override;
  void on_drained(std::function<void()> callback) override;
  void pause() override;
  void resume() override;
  void end() override;
  void fail(std::string_view message) override;

private:
  std::shared_ptr<channel_forward> session_;
  const std::size_t at_;
  std::atomic<bool> paused_{false};
};

/// The server's end of a port-forward over the channels of a WebSocket. The ports are known from the start: channel 2n
/// has the data of the n-th one, 2n+1 its error, and the first two bytes on each are the port. The session ends with
/// the last of its connections.
class channel_forward final : public std::enable_shared_from_this<channel_forward> {
public:
  channel_forward(http::byte_stream_ptr link, websocket::channel_protocol protocol, std::vector<std::uint16_t> ports,
                  forward_acceptor acceptor);
  void start();

  // For the pairs, from any thread.
  std::optional<std::size_t> write(std::size_t channel, std::string_view bytes);
  void pause();
  void resume();
  void on_drained(std::size_t at, std::function<void()> callback);
  void finished(std::size_t at, std::string_view error);

private:
  struct connection {
    std::shared_ptr<forward_callbacks> callbacks; ///< null once it has ended
    std::function<void()> drained;
    bool ended = false;
  };
  void received(std::string_view payload);
  void drained();
  void closed();

  std::shared_ptr<websocket::session> socket_;
  const websocket::channel_protocol protocol_;
  const std::vector<std::uint16_t> ports_;
  forward_acceptor acceptor_;
  std::mutex mutex_;
  // Guarded by mutex_; callbacks are run and destroyed without it, because they may call back.
  std::vector<connection> connections_;
  std::size_t open_;
  unsigned paused_ = 0;
};

/// A byte stream carried in the binary messages of a WebSocket, cut anywhere.
class tunnel final : public http::byte_stream {
public:
  explicit tunnel(std::shared_ptr<websocket::session> socket) : socket_(std::move(socket)) {}
  ~tunnel() override { socket_->close(); }

  void start(std::function<void(std::string_view)> on_data, std::function<void()> on_close) override;
  std::optional<std::size_t> write(std::string bytes) override {
    return socket_->send(websocket::opcode::binary, bytes);
  }
  void on_drained(std::function<void()> callback) override { socket_->on_drained(std::move(callback)); }
  void pause() override { socket_->pause(); }
  void resume() override { socket_->resume(); }
  void expire_after(std::chrono::milliseconds time) override { socket_->expire_after(time); }
  void close() override { socket_->close(); }
  void abort() override { socket_->abort(); }
  [[nodiscard]] bool closed() const noexcept override { return socket_->closed(); }
  [[nodiscard]] std::size_t pending() const noexcept override { return socket_->pending(); }

private:
  std::shared_ptr<websocket::session> socket_;
};

class forward_session;

/// One pair of streams.
class forward_pair final : public forwarded_connection {
public:
  forward_pair(std::shared_ptr<forward_session> session, spdy::stream_id data, spdy::stream_id error)
      : data_(data), error_(error), session_(std::move(session)) {}
  ~forward_pair() override;
  std::optional<std::size_t> write(std::string_view bytes) override;
  void on_drained(std::function<void()> callback) override;
  void pause() override;
  void resume() override;
  void end() override;
  void fail(std::string_view message) override;

  [[nodiscard]] bool ended() const noexcept { return ended_; }

private:
  const spdy::stream_id data_, error_;
  std::shared_ptr<forward_session> session_;
  std::atomic<bool> paused_{false}, ended_{false};
};

/// The server's end of a port-forward session: matches data with error streams by their request id.
class forward_session final : public std::enable_shared_from_this<forward_session> {
public:
  forward_session(std::shared_ptr<spdy::session> session, forward_acceptor acceptor)
      : session_(std::move(session)), acceptor_(std::move(acceptor)) {}
  void start();

  // For the pairs, from any thread.
  [[nodiscard]] spdy::session& wire() noexcept { return *session_; }
  void pause();
  void resume();
  void on_drained(spdy::stream_id data, std::function<void()> callback);
  void finished(spdy::stream_id data);

private:
  struct half {
    spdy::stream_id error = 0, data = 0;
    std::uint16_t port = 0;
  };
  void opened(spdy::stream_id stream, const spdy::header_list& fields);
  void connect(const half& both);
  void closed();
  [[nodiscard]] std::shared_ptr<forward_callbacks> find(spdy::stream_id data);
  std::shared_ptr<forward_callbacks> take(spdy::stream_id data);

  std::shared_ptr<spdy::session> session_;
  forward_acceptor acceptor_;
  // The I/O thread only.
  std::map<std::string, half> waiting_; ///< by request id
  std::mutex mutex_;
  // Guarded by mutex_; callbacks are run and destroyed without it, because they may call back. By data stream:
  std::map<spdy::stream_id, std::shared_ptr<forward_callbacks>> open_;
  std::map<spdy::stream_id, std::function<void()>> drained_;
  unsigned paused_ = 0;
};

} // namespace troupe::net::streams
