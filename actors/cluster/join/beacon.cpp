#include "actors/cluster/join/beacon.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/client.hpp"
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
    token.description = "created for 'troupe node --discover'";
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

} // namespace troupe::actors::join
