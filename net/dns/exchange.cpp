#include "net/dns/exchange.hpp"
#include "net/asio/operations.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <boost/asio/ip/udp.hpp>
#include <memory>
#include <utility>

namespace troupe::net::dns {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::size_t datagram_max = 4096;

/// Some servers cut a long response in the middle of a record, with or without the TC flag, and so does a full
/// receive buffer. The header and the question are enough to send the client to TCP.
std::optional<message> decode_datagram(std::span<std::uint8_t> datagram) {
  constexpr std::size_t header_size = 12, record_counts = 6, smallest_limit = 512;
  constexpr std::uint8_t truncated = 0x02;
  if (auto whole = decode(datagram)) return whole;
  if (datagram.size() < header_size || (!(datagram[2] & truncated) && datagram.size() < smallest_limit)) return {};
  datagram[2] |= truncated;
  std::ranges::fill(datagram.subspan(record_counts, header_size - record_counts), std::uint8_t{0});
  return decode(datagram);
}

bool responds_to(const message& response, const message& query) {
  if (!response.response || response.id != query.id) return false;
  // A server that rejects a query does not always repeat the question.
  if (response.questions.empty()) return response.code != rcode::no_error && response.code != rcode::name_error;
  const auto &is = response.questions[0], &was = query.questions[0];
  return response.questions.size() == 1 && text::lower(is.name) == text::lower(was.name) && is.kind == was.kind &&
         is.klass == was.klass;
}

class running_exchange : public std::enable_shared_from_this<running_exchange> {
public:
  running_exchange(asio::io_context& context, message query, std::function<void(exchange_result)> done)
      : query_(std::move(query)), done_(std::move(done)), out_(encode(query_)), timer_(context), udp_(context),
        tcp_(context) {}

  void start(const exchange_options& options) {
    start_timer(timer_, options.timeout, [self = shared_from_this()] {
      if (self->done_) self->finish(tl::unexpected(exchange_error::timeout));
    });
    if (!options.stream) {
      // The kernel drops datagrams from other senders on a connected socket.
      udp_.async_connect({options.server, options.port},
                         step([this] { udp_.async_send(asio::buffer(out_), step([this] { receive_datagram(); })); }));
      return;
    }
    length_ = {static_cast<std::uint8_t>(out_.size() >> 8), static_cast<std::uint8_t>(out_.size() & 255)};
    out_.insert(out_.begin(), length_.begin(), length_.end());
    start_connect(tcp_, {options.server, options.port},
                  step([this] { start_write(tcp_, asio::buffer(out_), step([this] { receive_length(); })); }));
  }

private:
  /// A completion handler that runs `next` unless the operation failed or the exchange is over.
  struct step_handler {
    std::shared_ptr<running_exchange> self;
    std::function<void()> next;
    void operator()(error_code e, std::size_t count = 0) const {
      if (!self->done_) return;
      self->received_ = count;
      e ? self->finish(tl::unexpected(exchange_error::unreachable)) : next();
    }
  };
  step_handler step(std::function<void()> next) { return {shared_from_this(), std::move(next)}; }

  void receive_datagram() {
    in_.resize(datagram_max);
    udp_.async_receive(asio::buffer(in_), step([this] {
                         if (!accept(decode_datagram({in_.data(), received_}))) receive_datagram();
                       }));
  }

  void receive_length() {
    start_read(tcp_, asio::buffer(length_), step([this] { receive_message(); }));
  }

  void receive_message() {
    in_.resize(static_cast<std::size_t>(length_[0] << 8 | length_[1]));
    start_read(tcp_, asio::buffer(in_), step([this] {
                 if (!accept(decode(in_))) finish(tl::unexpected(exchange_error::unreachable));
               }));
  }

  bool accept(std::optional<message> response) {
    if (!response || !responds_to(*response, query_)) return false;
    finish(std::move(*response));
    return true;
  }

  void finish(exchange_result result) {
    error_code ignored;
    timer_.cancel();
    udp_.close(ignored);
    tcp_.close(ignored);
    std::exchange(done_, nullptr)(std::move(result));
  }

  message query_;
  std::function<void(exchange_result)> done_;
  std::vector<std::uint8_t> out_, in_;
  std::array<std::uint8_t, 2> length_{};
  std::size_t received_ = 0;
  asio::steady_timer timer_;
  asio::ip::udp::socket udp_;
  asio::ip::tcp::socket tcp_;
};

} // namespace

void exchange(asio::io_context& context, const exchange_options& options, message query,
              std::function<void(exchange_result)> done) {
  std::make_shared<running_exchange>(context, std::move(query), std::move(done))->start(options);
}

} // namespace troupe::net::dns
