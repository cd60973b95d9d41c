#pragma once
#include "actors/runtime/embedded/stream_pump.hpp"
#include "net/netlink/socket_address.hpp"

namespace troupe::actors::runtime {

/// A non-blocking TCP socket in the right network namespace, and where to connect it.
struct connect_target {
  net::process::fd socket;
  net::netlink::socket_address address;
};

/// Tries each target in turn, and pumps the first connection that succeeds. It never blocks, because all sessions and
/// exec probes share the I/O thread, and a pod can leave a connection unanswered.
class connecting_pump final : public pump, public std::enable_shared_from_this<connecting_pump> {
public:
  /// `describe` returns the session's status for the errno of the first target.
  connecting_pump(boost::asio::io_context& io, const weak_handle<>& session, std::deque<connect_target> targets,
                  std::function<std::string(int)> describe);

  void start() override;
  void input(std::string bytes) override;
  void end_input() override;
  void grant(std::uint32_t bytes) override;
  void stop() override;

private:
  void on_result(int error);

  boost::asio::io_context& io_;
  weak_handle<> session_;
  std::deque<connect_target> targets_;
  std::function<std::string(int)> describe_;
  boost::asio::posix::stream_descriptor socket_;
  boost::asio::steady_timer timeout_;
  std::shared_ptr<stream_pump> connected_;
  std::string early_input_;
  int first_error_ = 0;
  bool has_input_ended_ = false, is_stopped_ = false;
};

} // namespace troupe::actors::runtime
