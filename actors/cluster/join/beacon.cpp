#include "actors/cluster/join/beacon.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include <caf/actor_cast.hpp>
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

void beacon_state::retry() { self->delayed_send(self, config.retry_delay, retry_atom::value, ++attempt); }

void beacon_state::go_on() {
  if (publish) return;
  if (!token_there) {
    if (!store) return;
    auto of = ++attempt;
    self->request(store, config.timeout, list_atom::value, share(registry_range()))
      .then(
        [=, this](const shared<store::mvcc::range_response>& found) {
          if (of == attempt) make_token(read_registry(*found));
        },
        [=, this](caf::error&) {
          if (of == attempt) retry();
        });
    return;
  }
  auto started = start();
  if (!started) {
    health::reporter(*self).raise({"DiscoveryUnavailable",
                                   {},
                                   "cannot listen for discovery queries: " + started.error(),
                                   "Free UDP port 6442, or join nodes with a token."});
    return retry();
  }
  health::reporter(*self).clear("DiscoveryUnavailable");
  publish = std::move(*started);
  tell();
}

void beacon_state::make_token(const registry& all) {
  if (all.tokens.contains(config.token_id)) {
    token_there = true;
    return go_on();
  }
  auto token = new_token(config.token_id, config.token_secret, random);
  token.created = std::chrono::floor<std::chrono::seconds>(env->now()).time_since_epoch().count();
  token.description = "created for 'troupe node --discover'";
  store::mvcc::txn_request txn;
  replace(txn, policies::joining::token_record_key(token.id), 0, policies::joining::encode(token));
  auto of = ++attempt;
  self->request(store, config.timeout, write_atom::value, share(std::move(txn)))
    .then(
      [=, this, id = token.id](const shared<store::mvcc::txn_response>& r) {
        if (r->succeeded) spdlog::info("beacon: token_created id={}", id);
        // If not, another beacon was faster: look again.
        if (of != attempt) return;
        token_there = r->succeeded;
        go_on();
      },
      [=, this](caf::error& e) {
        spdlog::warn("beacon: token_not_created error=\"{}\"", text_of(e));
        if (of == attempt) retry();
      });
}

namespace {

api::json::object describe(const beacon_state& s) {
  return {{"store", bool(s.store)},
          {"tokenThere", s.token_there},
          {"listening", bool(s.publish)},
          {"addresses", listed(s.addresses, [](auto& text) { return text; })}};
}

} // namespace

caf::behavior beacon(beacon_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                     beacon_config config, net::certificates::random_source random, beacon_starter start) {
  self->state.config = std::move(config);
  self->state.env = std::move(env);
  self->state.random = std::move(random);
  self->state.start = std::move(start);
  const dependencies needs(self, directory);
  needs.bind("store/0", self->state.store, [&s = self->state] {
    ++s.attempt;
    s.go_on();
  });
  needs.subscribe("membership");
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](nodes_atom, const shared<node_list>& nodes) { self->state.nodes_changed(*nodes); },
      [=](retry_atom, std::uint64_t of) {
        if (of == self->state.attempt) self->state.go_on();
      },
  };
}

} // namespace troupe::actors::join
