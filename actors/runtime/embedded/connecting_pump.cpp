#include "actors/runtime/embedded/connecting_pump.hpp"
#include <boost/asio/io_context.hpp>
#include <cerrno>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace troupe::actors::runtime {

connecting_pump::connecting_pump(boost::asio::io_context& io, const weak_handle<>& session,
                                 std::deque<connect_target> targets, std::function<std::string(int)> describe)
    : pump(session), io_(io), session_(session), targets_(std::move(targets)), describe_(std::move(describe)),
      socket_(io), timeout_(io) {}

void connecting_pump::start() {
  if (targets_.empty()) return finish(describe_(first_error_));
  auto target = std::move(targets_.front());
  targets_.pop_front();
  if (::connect(target.socket.number(), target.address.get(), target.address.size()) != 0 && errno != EINPROGRESS)
    return on_result(errno);
  socket_.assign(target.socket.release());
  timeout_.expires_after(std::chrono::seconds(5));
  timeout_.async_wait([me = shared_from_this()](boost::system::error_code error) {
    if (!error) me->socket_.cancel(error);
  });
  socket_.async_wait(socket_.wait_write, [me = shared_from_this()](boost::system::error_code canceled) {
    if (me->is_stopped_) return;
    int error = ETIMEDOUT;
    socklen_t size = sizeof error;
    if (!canceled) ::getsockopt(me->socket_.native_handle(), SOL_SOCKET, SO_ERROR, &error, &size);
    me->on_result(error);
  });
}

void connecting_pump::on_result(int error) {
  timeout_.cancel();
  stream_ends ends;
  if (socket_.is_open()) ends.out.reset(socket_.release());
  if (error != 0) {
    if (first_error_ == 0) first_error_ = error;
    return start();
  }
  targets_.clear();
  const int on = 1;
  ::setsockopt(ends.out.number(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ends.in = copy_of(ends.out);
  ends.socket = true;
  connected_ = std::make_shared<stream_pump>(io_, session_, std::move(ends));
  connected_->start();
  if (!early_input_.empty()) connected_->input(std::exchange(early_input_, {}));
  if (has_input_ended_) connected_->end_input();
}

void connecting_pump::input(std::string bytes) {
  if (connected_) return connected_->input(std::move(bytes));
  // The stream pump ends the session of a client that has exceeded its credit, so further bytes are not needed.
  if (!has_input_ended_ && early_input_.size() <= streams::initial_credit + streams::chunk_limit) early_input_ += bytes;
}

void connecting_pump::end_input() {
  has_input_ended_ = true;
  if (connected_) connected_->end_input();
}

void connecting_pump::grant(std::uint32_t bytes) {
  if (connected_) connected_->grant(bytes);
}

void connecting_pump::stop() {
  is_stopped_ = true;
  timeout_.cancel();
  boost::system::error_code ignored;
  socket_.close(ignored);
  if (connected_) connected_->stop();
}

} // namespace troupe::actors::runtime
