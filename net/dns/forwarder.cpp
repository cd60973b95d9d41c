#include "net/dns/forwarder.hpp"
#include "net/asio/operations.hpp"
#include "net/dns/exchange.hpp"
#include <algorithm>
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

} // namespace troupe::net::dns
