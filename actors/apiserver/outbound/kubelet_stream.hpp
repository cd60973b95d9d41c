#pragma once
#include "actors/apiserver/outbound/kubelet_client.hpp"
#include "actors/framework/base/spawn.hpp"
#include "net/http/h1_body.hpp"
#include "net/spdy/session.hpp"
#include <deque>
#include <map>

namespace troupe::actors::outbound {

using kubelet_stream_actor = streams::end_actor::extend_with<io_task_actor>::extend<
    /// Connects, and responds when the kubelet has accepted the session.
    caf::reacts_to<open_atom>>;

/// The node's end of one session with a stock kubelet. Exec, attach and port-forward use SPDY, and logs are the body
/// of a response. A port of the node itself is a plain TCP connection.
class kubelet_stream_state {
public:
  static inline const char* name = "kubelet_stream";
  using self_pointer = stateful<kubelet_stream_state, kubelet_stream_actor::base>*;
  explicit kubelet_stream_state(self_pointer s) : self(s) {}
  ~kubelet_stream_state();

  void open(const kubelet_connection& to, untyped_promise promise);
  void from_client(streams::channel from, const std::string& bytes);
  void client_closed(streams::channel which);
  void grant(std::uint32_t bytes);
  [[nodiscard]] api::json::object describe() const;

  self_pointer self;
  streams::request wanted;
  caf::actor peer; ///< The client's end

private:
  void connected(const kubelet_connection& to, const net::http::client_result<net::http::upgrade_result>& result);
  void start_spdy();
  void start_plain(const net::http::headers& response);
  void received_plain(std::string_view bytes);
  void received(streams::channel to, std::string_view bytes);
  void stream_ended(net::spdy::stream_id id);
  void disconnected();
  void flush();

  untyped_promise opened_;
  std::shared_ptr<net::http::client> http_;
  net::http::byte_stream_ptr link_;
  std::shared_ptr<net::spdy::session> spdy_;
  net::http::h1::body_reader body_;
  std::map<net::spdy::stream_id, streams::channel> incoming_; ///< The streams that the kubelet has not ended
  std::map<streams::channel, net::spdy::stream_id> outgoing_;
  std::deque<std::pair<streams::channel, std::string>> output_; ///< Waits for credit
  std::string status_;
  std::int64_t credit_ = streams::initial_credit;
  std::uint32_t owed_ = 0; ///< Bytes of input that the socket has not taken yet
  bool ended_ = false, failed_ = false;
};

kubelet_stream_actor::behavior_type kubelet_stream(kubelet_stream_state::self_pointer self,
                                                   const kubelet_connection& to, streams::request wanted,
                                                   const caf::actor& peer);

} // namespace troupe::actors::outbound
