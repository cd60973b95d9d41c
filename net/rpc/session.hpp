#pragma once
#include "net/http/connection.hpp"
#include "net/rpc/server.hpp"
#include <unordered_map>

struct nghttp2_session;

namespace troupe::net::rpc {

/// The server's side of one connection, on nghttp2, which owns framing, HPACK and flow control.
class session final : public http::driver {
public:
  session(http::connection& link, std::shared_ptr<shared_state> shared);
  ~session() override;

  void opened() override;
  void received(std::string_view bytes) override;
  void peer_ended() override;
  void fill() override;
  void drained() override { check_end(); }
  void deadline_passed() override;
  void retire() override;
  void closed(http::ending why) override;

  // For nghttp2's callbacks.
  /// The client has said who it is.
  void greeted();
  /// Clients of grpc-go send a PING behind each answer, to learn how much the line holds. That takes both sides as long
  /// as a small call, and a few bytes tell nothing: such a one is answered when the line has carried more, or a second
  /// later (docs/internals/decisions.md#etcd-api).
  void pinged(const std::uint8_t* payload);
  call& begin(int stream);
  /// False: the head of the request is too long.
  [[nodiscard]] bool header(call& c, std::string_view name, std::string_view value);
  void head_complete(call& c);
  void close_stream(int stream);

  // For the calls.
  /// The request of an eager call is there. Its callee hears of it when all that has come is read, so that it knows
  /// what comes with it.
  void read_whole(call& c) { whole_.push_back(c.shared_from_this()); }
  [[nodiscard]] bool sole_caller() const noexcept;
  [[nodiscard]] nghttp2_session* native() noexcept { return native_; }
  [[nodiscard]] shared_state& shared() noexcept { return *shared_; }
  /// nghttp2 has new output.
  void touch() { link_.touch(); }

private:
  void check_end();
  void answer_ping(const std::uint8_t* payload), answer_gauge();
  void refuse(call& c, const char* http_status);
  /// Of the request that is being read: a connection sends the head of one after that of another.
  struct head {
    std::optional<int> method;
    std::string path; ///< of a method that is not known
    bool post = false, grpc = false, bad_timeout = false;
    std::size_t bytes = 0;
  };

  http::connection& link_;
  std::shared_ptr<shared_state> shared_;
  std::optional<status> refused_; ///< the peer is not welcome
  nghttp2_session* native_ = nullptr;
  head head_;
  bool greeted_ = false;
  bool gauge_waits_ = false;      ///< a frame as `pinged` has it is unanswered
  std::size_t since_gauge_ = 0;   ///< bytes sent since the last was answered
  std::unordered_map<int, std::shared_ptr<call>> calls_;
  std::vector<std::shared_ptr<call>> whole_; ///< in the bytes that are being read
};

} // namespace troupe::net::rpc
