#pragma once
#include "actors/runtime/embedded/io_thread.hpp"
#include "actors/runtime/embedded/pump.hpp"
#include "actors/runtime/interface/interface.hpp"
#include "net/http/client.hpp"
#include "net/http/loop.hpp"
#include "net/spdy/session.hpp"
#include <memory>
#include <string>

namespace troupe::actors::cri {

/// Where a runtime streams a command: what its Exec and Attach answer.
struct stream_url {
  std::string host;
  std::uint16_t port = 0;
  std::string target;
};
/// Nothing for another scheme than http, which runtimes offer on the loopback interface.
[[nodiscard]] std::optional<stream_url> parse_stream_url(std::string_view url);

/// A command in a container whose streams come from the runtime's own server, over SPDY: of its protocols the one in
/// which input can end.
class remote_session final : public runtime::pump, public std::enable_shared_from_this<remote_session> {
public:
  remote_session(std::shared_ptr<runtime::io_thread> io, std::shared_ptr<net::http::loop> loop, weak_handle<> session,
                 streams::request what, stream_url where);

  void start() override;
  void input(std::string bytes) override;
  void end_input() override;
  void resize(int width, int height) override;
  void grant(std::uint32_t bytes) override;
  void stop() override;

private:
  void connected(net::http::client_result<net::http::upgrade_result> answer);
  void open_streams();
  void received(net::spdy::stream_id from, std::string_view bytes);
  void ended();
  void flush_input();

  std::shared_ptr<runtime::io_thread> io_;
  std::shared_ptr<net::http::loop> loop_;
  streams::request what_;
  stream_url where_;
  std::shared_ptr<net::http::client> client_;
  std::shared_ptr<net::spdy::session> spdy_;
  net::spdy::stream_id error_ = 0, in_ = 0, out_ = 0, err_ = 0, resize_ = 0;
  std::string early_;           ///< input of before the streams were there
  std::string early_size_;      ///< the terminal's, likewise
  std::uint32_t under_way_ = 0; ///< bytes of input that the socket has not taken
  std::string status_;
  std::int64_t credit_ = streams::initial_credit;
  bool input_ended_ = false, paused_ = false, over_ = false;
};

} // namespace troupe::actors::cri
