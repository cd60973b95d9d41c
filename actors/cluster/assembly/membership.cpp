#include "actors/cluster/assembly/membership.hpp"
#include "actors/cluster/join/registry.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/election/election.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/node_record_unreadable.hpp"
#include "policies/framework/health/problems/node_records_not_loaded.hpp"
#include "policies/framework/health/problems/node_records_not_watched.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

using policies::cluster::component;
using policies::cluster::node_record;

/// Returns the stored record with what the node reports about itself. The components are the cluster's decision.
node_record announced(node_record record, const node_record& self) {
  const auto disabled = self.placed ? self.placed->disabled : policies::cluster::component_set{};
  if (!record.placed) record.placed = policies::cluster::placement{record.components(), disabled};
  if (std::exchange(record.placed->disabled, disabled) != disabled) ++record.placed->generation;
  record.address = self.address;
  record.link_port = self.link_port;
  // After the API server is assigned, the process must restart before it listens.
  record.api_port =
      record.has(component::apiserver) && self.has(component::apiserver) ? self.api_port : std::uint16_t{0};
  record.version = self.version;
  record.etcd_url = self.etcd_url;
  record.encryption = self.encryption;
  if (!record.keys) record.keys = self.keys;
  if (record.keys && self.keys) record.keys->reloads = self.keys->reloads;
  return record;
}

} // namespace

void membership_state::retry() {
  self->after("load", config.retry_delay, [this, failed = watch] {
    if (failed == watch && store) start_task(load());
  });
}

/// Reads the records and watches them. Changes are rare and small, so each one causes a new load.
task<> membership_state::load() {
  const auto id = ++watch;
  const health::reporter problems(*self);
  store::mvcc::range_request range;
  range.keys = store::mvcc::key_range::prefix(std::string(policies::cluster::node_records_prefix));
  range.skip_count = true;
  const auto found = co_await store_client().range(range).or_error();
  if (id != watch) co_return;
  if (!found) {
    problems.raise(health::node_records_not_loaded, {},
                   "cannot read the nodes from the store: " + text_of(found.error()));
    co_return retry();
  }
  problems.clear(health::node_records_not_loaded);
  loaded(**found);

  store::watch_request request;
  request.id = id;
  request.keys = range.keys;
  request.from = (*found)->header_revision + 1;
  watched = store;
  const auto started = co_await store_client().watch(std::move(request)).or_error();
  if (started) co_return problems.clear(health::node_records_not_loaded, "watch");
  if (id != watch) co_return;
  problems.raise(health::node_records_not_watched, "watch", text_of(started.error()));
  retry();
}

void membership_state::loaded(const store::mvcc::range_response& found) {
  std::vector<node_record> fresh;
  std::string unreadable;
  for (auto& kv : found.kvs) {
    auto record = policies::cluster::decode_node_record(*kv->value);
    if (record) {
      fresh.push_back(std::move(*record));
      continue;
    }
    unreadable = fmt::format("cannot read {}: {}", kv->key, record.error());
    // Keep the last readable record. Without one, the node would lose its links and routes.
    const auto has_key = [&](const node_record& n) { return policies::cluster::node_record_key(n.id) == kv->key; };
    if (!nodes) nodes = share(link::load_nodes(config.roster_file).value_or(node_list{}));
    std::ranges::copy_if(*nodes, std::back_inserter(fresh), has_key);
  }
  if (unreadable.empty())
    health::reporter(*self).clear(health::node_record_unreadable);
  else
    health::reporter(*self).raise(health::node_record_unreadable, {}, unreadable);
  announce(found);
  nodes = share(std::move(fresh));
  for (auto& s : subscribers)
    actors::notify(s, nodes_atom::value, nodes);
}

void membership_state::events(const store::event_batch& batch) {
  if (batch.watch != watch || !store) return;
  if (batch.events.empty() && batch.ended == store::event_batch::end::open) return store_client().grant(watch, 1);
  store_client().cancel(watch);
  start_task(load());
}

void membership_state::announce(const store::mvcc::range_response& found) {
  auto key = policies::cluster::node_record_key(config.self.id);
  auto at = std::find_if(found.kvs.begin(), found.kvs.end(), [&](auto& kv) { return kv->key == key; });
  if (at == found.kvs.end()) {
    if (!config.founder) return; // Removed for good, or not yet here.
    auto record = announced(config.self, config.self);
    record.joined = std::chrono::floor<std::chrono::seconds>(env->now()).time_since_epoch().count();
    return write(record, 0);
  }
  auto record = policies::cluster::decode_node_record(*(*at)->value);
  if (!record || record->removed) return;
  const auto wanted = announced(*record, config.self);
  if (wanted != *record) write(wanted, (*at)->mod_revision);
}

/// Whoever else changes the record wins; the watch shows it, and the next load tries again.
void membership_state::write(const node_record& record, store::mvcc::revision of) {
  if (std::exchange(writing, true)) return;
  store::mvcc::txn_request txn;
  join::replace_node(txn, record, of);
  store_client().txn(std::move(txn))
      .then([this](const shared<store::mvcc::txn_response>&) { writing = false; },
            [this](caf::error& e) {
              spdlog::warn("membership: record_not_written error=\"{}\"", text_of(e));
              writing = false;
              retry();
            });
}

void membership_state::subscribe(const caf::actor& subscriber) {
  self->monitor(subscriber);
  subscribers.push_back(subscriber);
  if (nodes) actors::notify(subscriber, nodes_atom::value, nodes);
}

namespace {

api::json::object describe(const membership_state& s) {
  static const std::vector<policies::cluster::node_record> none;
  return {{"store", s.store ? s.store.id() : 0},
          {"subscribers", s.subscribers.size()},
          {"nodes", listed(s.nodes ? *s.nodes : none, [](auto& n) {
             return api::json::object{{"id", n.id},
                                      {"name", n.name},
                                      {"controlPlane", n.control_plane},
                                      {"address", n.address},
                                      {"removed", n.removed}};
           })}};
}

} // namespace

membership_actor::behavior_type membership(membership_state::self_pointer self, environment_ptr env,
                                           directory::directory_actor directory, membership_config config) {
  self->state.env = std::move(env);
  self->state.config = std::move(config);
  self->set_down_handler([=](caf::down_msg& down) {
    std::erase_if(self->state.subscribers, [&](auto& s) { return s.address() == down.source; });
  });
  dependencies(self, directory).bind(roles::store_shard(0), self->state.store, [&s = self->state] {
    if (s.watched) s.self->send(std::exchange(s.watched, {}), cancel_atom::value, s.watch);
    ++s.watch;
    if (s.store) start_task(s.load());
  });
  directory::offer(directory, roles::membership, self);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](watch_atom, const caf::actor& subscriber) { self->state.subscribe(subscriber); },
      [=](event_atom, const shared<store::event_batch>& batch) { self->state.events(*batch); },
  };
}

} // namespace troupe::actors::cluster
