#include "net/dns/forwarder.hpp"
#include "net/asio/operations.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <boost/asio/ip/udp.hpp>
#include <memory>
#include <utility>

namespace troupe::net::dns {

using std::chrono::steady_clock;

struct forwarder::upstream {
  boost::asio::ip::address address;
  boost::asio::steady_timer next_check;
  bool healthy = true, checking = false;
};

struct forwarder::query {
  question asked;
  bool stream;
  handler done;
  steady_clock::time_point deadline;
  std::vector<std::shared_ptr<upstream>> candidates; ///< The first one gets the next attempt.
  bool edns = true;
  std::optional<message> response{};
};

forwarder::forwarder(boost::asio::io_context& context, forwarder_config config, std::uint64_t seed)
    : context_(context), config_(std::move(config)), random_(seed), cache_(config_.cache_max) {
  use(config_.upstreams);
}

void forwarder::use(upstream_list upstreams) {
  config_.upstreams = std::move(upstreams);
  cache_ = cache(config_.cache_max);
  servers_.clear();
  for (const auto& address : config_.upstreams)
    servers_.push_back(std::make_shared<upstream>(upstream{address, boost::asio::steady_timer(context_)}));
}

message forwarder::query_for(const question& q) {
  message out;
  out.id = static_cast<std::uint16_t>(random_());
  out.recursion_desired = true;
  out.questions = {q};
  return out;
}

void forwarder::ask(const question& q, bool stream, handler done) {
  const auto now = steady_clock::now();
  if (auto known = cache_.find(q, now)) return done(std::move(known));
  if (in_flight_ >= config_.in_flight_max) return done(reply_to(query_for(q), rcode::refused));
  if (encode(query_for(q)).empty()) return done(std::nullopt);
  auto pending = std::make_shared<query>(query{q, stream, std::move(done), now + config_.total_timeout, servers_});
  std::ranges::stable_partition(pending->candidates, [](const auto& server) { return server->healthy; });
  ++in_flight_;
  attempt(pending);
}

void forwarder::attempt(const std::shared_ptr<query>& pending) {
  if (pending->candidates.empty() || steady_clock::now() >= pending->deadline) return finish(*pending);
  const auto server = pending->candidates.front();
  auto request = query_for(pending->asked);
  if (pending->edns) request.udp_size = std::uint16_t{1232};
  exchange(context_, {server->address, config_.port, pending->stream, config_.timeout}, std::move(request),
           [this, pending, server](exchange_result result) {
             server->healthy = result.has_value();
             if (result) return on_response(pending, std::move(*result));
             if (!std::exchange(server->checking, true)) check_health(server);
             std::erase(pending->candidates, server);
             // A packet may have been lost. Retrying an unreachable server would be a busy loop.
             if (result.error() == exchange_error::timeout && !pending->response) pending->candidates.push_back(server);
             attempt(pending);
           });
}

void forwarder::on_response(const std::shared_ptr<query>& pending, message response) {
  const auto code = response.code;
  pending->response = std::move(response);
  if (code == rcode::format_error && std::exchange(pending->edns, false)) return attempt(pending);
  if (code != rcode::server_failure && code != rcode::refused) return finish(*pending);
  // CoreDNS picks a random server, so a client's retry reaches another one. With a fixed order it never would.
  pending->candidates.erase(pending->candidates.begin());
  std::erase_if(pending->candidates, [](const auto& server) { return !server->healthy; });
  attempt(pending);
}

void forwarder::finish(query& pending) {
  --in_flight_;
  if (!pending.response) return pending.done(std::nullopt);
  pending.done(cache_.put(std::move(*pending.response), steady_clock::now()));
}

/// Any response counts as healthy. The checks end when `use` has dropped the server.
void forwarder::check_health(const std::shared_ptr<upstream>& server) {
  exchange(context_, {server->address, config_.port, false, config_.timeout / 2}, query_for({"", type::ns, 1}),
           [this, weak = std::weak_ptr(server)](const exchange_result& result) {
             const auto checked = weak.lock();
             if (!checked) return;
             if (result) checked->healthy = true;
             checked->checking = !checked->healthy;
             if (checked->healthy) return;
             start_timer(checked->next_check, config_.health_check_interval, [this, weak] {
               if (const auto due = weak.lock()) check_health(due);
             });
           });
}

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
