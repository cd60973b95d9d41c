#include "actors/cluster/assembly/membership.hpp"
#include "actors/cluster/join/registry.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/election/election.hpp"
#include "actors/framework/health/reporter.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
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
  return record;
}

} // namespace

void membership_state::retry() { self->delayed_send(self, config.retry_delay, retry_atom::value, watch); }

void membership_state::load() {
  auto asked = ++watch;
  store::mvcc::range_request range;
  range.keys = store::mvcc::key_range::prefix(std::string(policies::cluster::node_records_prefix));
  range.skip_count = true;
  self->request(store, config.timeout, list_atom::value, share(std::move(range)))
      .then(
          [=, this](const shared<store::mvcc::range_response>& found) {
            if (asked != watch) return;
            health::reporter(*self).clear("NodeRecordsNotLoaded");
            loaded(*found);
            follow(found->header_revision);
          },
          [=, this](caf::error& e) {
            if (asked != watch) return;
            health::reporter(*self).raise({"NodeRecordsNotLoaded",
                                           {},
                                           "cannot read the nodes from the store: " + text_of(e),
                                           "Run 'troupe store members', and start the members that are away."},
                                          std::chrono::seconds(60));
            retry();
          });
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
    health::reporter(*self).clear("NodeRecordUnreadable");
  else
    health::reporter(*self).raise(
        {"NodeRecordUnreadable",
         {},
         unreadable,
         "Upgrade this node to the version that the others run. If it has that version, restore a backup."});
  announce(found);
  nodes = share(std::move(fresh));
  for (auto& s : subscribers)
    actors::notify(s, nodes_atom::value, nodes);
}

/// Every change is rare and small: what follows it is a new load.
void membership_state::follow(store::mvcc::revision after) {
  store::watch_request request;
  request.id = watch;
  request.keys = store::mvcc::key_range::prefix(std::string(policies::cluster::node_records_prefix));
  request.from = after + 1;
  auto asked = watch;
  watched = store;
  self->request(store, config.timeout, watch_atom::value, share(std::move(request)),
                caf::actor_cast<store::subscriber_actor>(self))
      .then([this](store::mvcc::revision) { health::reporter(*self).clear("NodeRecordsNotLoaded", "watch"); },
            [=, this](caf::error& e) {
              if (asked != watch) return;
              health::reporter(*self).raise(
                  {"NodeRecordsNotLoaded", "watch", text_of(e), "Check the store with 'troupe store members'."},
                  std::chrono::minutes(1));
              retry();
            });
}

void membership_state::events(const store::event_batch& batch) {
  if (batch.watch != watch || !store) return;
  if (batch.events.empty() && batch.ended == store::event_batch::end::open) {
    self->send(store, credit_atom::value, batch.watch, std::uint32_t{1});
    return;
  }
  self->send(store, cancel_atom::value, batch.watch);
  load();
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
  join::replace(txn, policies::cluster::node_record_key(record.id), of, policies::cluster::encode(record));
  self->request(store, config.timeout, write_atom::value, share(std::move(txn)))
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

caf::behavior membership(membership_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                         membership_config config) {
  self->state.env = std::move(env);
  self->state.config = std::move(config);
  self->set_down_handler([=](caf::down_msg& down) {
    std::erase_if(self->state.subscribers, [&](auto& s) { return s.address() == down.source; });
  });
  dependencies(self, directory).bind("store/0", self->state.store, [&s = self->state] {
    if (s.watched) s.self->send(std::exchange(s.watched, {}), cancel_atom::value, s.watch);
    ++s.watch;
    if (s.store) s.load();
  });
  self->send(directory, offer_atom::value, std::string("membership"), caf::actor_cast<caf::strong_actor_ptr>(self));
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](watch_atom, const caf::actor& subscriber) { self->state.subscribe(subscriber); },
      [=](event_atom, const shared<store::event_batch>& batch) { self->state.events(*batch); },
      [=](retry_atom, std::uint64_t of) {
        if (of == self->state.watch && self->state.store) self->state.load();
      },
  };
}

} // namespace troupe::actors::cluster
