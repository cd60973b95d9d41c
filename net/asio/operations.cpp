#include "net/asio/operations.hpp"
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

namespace troupe::net {

void post_task(boost::asio::io_context& context, std::function<void()> task) {
  boost::asio::post(context, std::move(task));
}

void start_timer(boost::asio::steady_timer& timer, std::chrono::steady_clock::time_point deadline,
                 std::function<void()> expired) {
  timer.expires_at(deadline);
  timer.async_wait([expired = std::move(expired)](boost::system::error_code cancelled) {
    if (!cancelled) expired();
  });
}

void start_timer(boost::asio::steady_timer& timer, std::chrono::steady_clock::duration delay,
                 std::function<void()> expired) {
  start_timer(timer, std::chrono::steady_clock::now() + delay, std::move(expired));
}

void start_accept(boost::asio::ip::tcp::acceptor& acceptor, const boost::asio::any_io_executor& executor,
                  std::function<void(boost::system::error_code, tcp_socket)> done) {
  acceptor.async_accept(executor, std::move(done));
}

void start_connect(tcp_socket& socket, const boost::asio::ip::tcp::endpoint& peer, io_handler done) {
  socket.async_connect(peer, std::move(done));
}

void start_read(tcp_socket& socket, boost::asio::mutable_buffer buffer, io_handler done) {
  boost::asio::async_read(socket, buffer,
                          [done = std::move(done)](boost::system::error_code error, std::size_t) { done(error); });
}

void start_write(tcp_socket& socket, boost::asio::const_buffer buffer, io_handler done) {
  boost::asio::async_write(socket, buffer,
                           [done = std::move(done)](boost::system::error_code error, std::size_t) { done(error); });
}

} // namespace troupe::net
