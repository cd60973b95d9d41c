#pragma once
#include "net/dns/message.hpp"
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <chrono>
#include <functional>
#include <tl/expected.hpp>

namespace troupe::net::dns {

struct exchange_options {
  boost::asio::ip::address server;
  std::uint16_t port = 53;
  bool stream = false; ///< TCP instead of UDP
  std::chrono::milliseconds timeout{2000};
};

enum class exchange_error { timeout, unreachable };
using exchange_result = tl::expected<message, exchange_error>;

/// Sends one query to one server from a new socket, and so from a random port. Datagrams that do not match the query
/// are ignored. `done` is called once, and never before this function returns.
void exchange(boost::asio::io_context& context, const exchange_options& options, message query,
              std::function<void(exchange_result)> done);

} // namespace troupe::net::dns
