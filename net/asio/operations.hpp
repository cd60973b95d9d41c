#pragma once
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>

/// Asio's asynchronous operations, compiled once. Asio instantiates an operation again for each handler type, which is
/// slow to compile. These functions may allocate for the handler, so code that runs for each request calls Asio itself.
namespace troupe::net {

using tcp_socket = boost::asio::ip::tcp::socket;
using io_handler = std::function<void(boost::system::error_code)>;

void post_task(boost::asio::io_context& context, std::function<void()> task);

/// `expired` does not run if the timer is cancelled or restarted first.
void start_timer(boost::asio::steady_timer& timer, std::chrono::steady_clock::time_point deadline,
                 std::function<void()> expired);
void start_timer(boost::asio::steady_timer& timer, std::chrono::steady_clock::duration delay,
                 std::function<void()> expired);

/// The accepted socket belongs to `executor`.
void start_accept(boost::asio::ip::tcp::acceptor& acceptor, const boost::asio::any_io_executor& executor,
                  std::function<void(boost::system::error_code, tcp_socket)> done);
void start_connect(tcp_socket& socket, const boost::asio::ip::tcp::endpoint& peer, io_handler done);

/// These two transfer the whole buffer, or fail.
void start_read(tcp_socket& socket, boost::asio::mutable_buffer buffer, io_handler done);
void start_write(tcp_socket& socket, boost::asio::const_buffer buffer, io_handler done);

} // namespace troupe::net
