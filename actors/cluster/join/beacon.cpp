#include "actors/cluster/join/beacon.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/client.hpp"
#include "net/asio/guard.hpp"
#include "policies/cluster/member_search.hpp"
#include "policies/framework/health/problems/discovery_unavailable.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

void beacon_state::nodes_changed(const node_list& nodes) {
  addresses.clear();
  for (auto& a : api_addresses(nodes, config.node_id)) addresses.push_back(policies::joining::to_text(a));
  tell();
}

void beacon_state::tell() {
  if (!publish) return;
  publish(addresses);
  if (!addresses.empty()) spdlog::info("beacon: answering addresses={}", fmt::join(addresses, ","));
}

void beacon_state::retry() {
  self->after("retry", config.retry_delay, [this, next = ++attempt] {
    if (next == attempt) go_on();
  });
}

void beacon_state::go_on() {
  if (publish) return;
  if (!token_there) return start_task(ensure_token());
  auto started = start();
  if (!started) {
    health::reporter(*self).raise(health::discovery_unavailable, {},
                                  "cannot listen for discovery queries: " + started.error().message());
    return retry();
  }
  health::reporter(*self).clear(health::discovery_unavailable);
  publish = std::move(*started);
  tell();
}

/// If another beacon creates the token first, the write fails, and the next read finds the token.
task<> beacon_state::ensure_token() {
  if (!store) co_return;
  const auto own_attempt = ++attempt;
  const store::client shard(self->core(), store, config.timeout);
  while (!token_there) {
    const auto found = co_await shard.range(registry_range()).or_error();
    if (own_attempt != attempt) co_return;
    if (!found) co_return retry();
    token_there = read_registry(**found).tokens.contains(config.token_id);
    if (token_there) break;
    auto token = new_token(config.token_id, config.token_secret, random);
    token.created = std::chrono::floor<std::chrono::seconds>(env->now()).time_since_epoch().count();
    token.description = policies::joining::discovery_token_description;
    store::mvcc::txn_request txn;
    replace(txn, policies::joining::token_record_key(token.id), 0, policies::joining::encode(token));
    const auto written = co_await shard.txn(std::move(txn)).or_error();
    if (!written) spdlog::warn("beacon: token_not_created error=\"{}\"", text_of(written.error()));
    else if ((*written)->succeeded) spdlog::info("beacon: token_created id={}", token.id);
    if (own_attempt != attempt) co_return;
    if (!written) co_return retry();
    token_there = (*written)->succeeded;
  }
  go_on();
}

namespace {

api::json::object describe(const beacon_state& s) {
  return {{"store", bool(s.store)},
          {"tokenThere", s.token_there},
          {"listening", bool(s.publish)},
          {"addresses", listed(s.addresses, [](auto& text) { return text; })}};
}

} // namespace

beacon_actor::behavior_type beacon(beacon_state::self_pointer self, environment_ptr env,
                                   directory::directory_actor directory, beacon_config config,
                                   net::certificates::random_source random, beacon_starter start) {
  self->state.config = std::move(config);
  self->state.env = std::move(env);
  self->state.random = std::move(random);
  self->state.start = std::move(start);
  const dependencies needs(self, directory);
  needs.bind(roles::store_shard(0), self->state.store, [&s = self->state] {
    ++s.attempt;
    s.go_on();
  });
  needs.subscribe(roles::membership);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](nodes_atom, const shared<node_list>& nodes) { self->state.nodes_changed(*nodes); },
  };
}

namespace {

namespace discovery = net::discovery;
using verdict = policies::joining::query_limit::verdict;

const char* reason_of(discovery::fault f) {
  switch (f) {
  case discovery::fault::forged:
    return "the query was signed with a different secret";
  case discovery::fault::other_version:
    return "the query uses a different protocol version";
  default:
    return "the query is malformed";
  }
}

} // namespace

answerer::answerer(discovery::keys keys, std::string ca, std::string cluster)
  : keys_(std::move(keys)), ca_(std::move(ca)), cluster_(std::move(cluster)) {}

void answerer::publish(std::vector<std::string> addresses) {
  addresses_.store(std::make_shared<const std::vector<std::string>>(std::move(addresses)));
}

std::optional<std::string> answerer::answer(std::string_view datagram, const std::string& from,
                                            policies::queueing::instant now) {
  if (datagram.starts_with(policies::cluster::announcement_marker)) return std::nullopt;
  auto nonce = discovery::read_query(datagram, keys_.query);
  if (!nonce) {
    refused(nonce.error(), from, now);
    return std::nullopt;
  }
  auto where = addresses_.load();
  if (!where || where->empty()) return std::nullopt; // Not held against the query, which is made again.
  switch (limit_.judge({reinterpret_cast<const char*>(nonce->data()), nonce->size()}, now)) {
  case verdict::repeated: ++seen_.repeated; return std::nullopt;
  case verdict::too_many: ++seen_.too_many; return std::nullopt;
  case verdict::answer: break;
  }
  ++seen_.answered;
  return discovery::encode_answer(*nonce, {ca_, cluster_, *where}, keys_.answer);
}

void answerer::refused(discovery::fault why, const std::string& from, policies::queueing::instant now) {
  ++seen_.refused;
  if (log_.try_take(now))
    spdlog::warn("beacon: query_refused from={} why=\"{}\" refused={} repeated={} too_many={}", from, reason_of(why),
                 seen_.refused, seen_.repeated, seen_.too_many);
}

answering::answering(discovery::keys keys, std::string ca, std::string cluster)
  : who_(std::move(keys), std::move(ca), std::move(cluster)), guard_(context_.get_executor()) {}

error_or<std::unique_ptr<answering>> answering::start(discovery::keys keys, std::string ca, std::string cluster,
                                                      const discovery::group& where) {
  std::unique_ptr<answering> out(new answering(std::move(keys), std::move(ca), std::move(cluster)));
  auto heard = discovery::listener::open(
    out->context_, where, [raw = out.get()](std::string_view datagram, const std::string& from, auto now) {
      return raw->who_.answer(datagram, from, now);
    });
  if (!heard) return tl::make_unexpected(heard.error());
  out->listener_.emplace(std::move(*heard));
  out->thread_ = std::thread([raw = out.get()] { net::run_guarded("discovery", raw->context_); });
  return out;
}

answering::~answering() {
  context_.stop();
  if (thread_.joinable()) thread_.join();
}

} // namespace troupe::actors::join
