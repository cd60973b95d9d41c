#include "actors/cluster/assembly/new_store.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/stores.hpp"
#include "storage/encryption/cipher.hpp"
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

namespace mvcc = store::mvcc;

constexpr auto timeout = caf::timespan{std::chrono::seconds(5)};
constexpr auto retry_delay = caf::timespan{std::chrono::milliseconds(50)};

} // namespace

void new_store_state::again() {
  busy = false;
  self->delayed_send(self, retry_delay, retry_atom::value);
}

void new_store_state::finish() {
  done();
  self->quit();
}

/// No object but a namespace can be written before the first namespace is there.
void new_store_state::look() {
  if (!store || !shards || std::exchange(busy, true)) return;
  mvcc::range_request any;
  any.keys = mvcc::key_range::prefix(api::storage_prefix({"", "namespaces"}));
  any.limit = 1;
  any.keys_only = true;
  self->request(store, timeout, list_atom::value, share(std::move(any)))
      .then(
          [this](const shared<mvcc::range_response>& found) {
            if (!found->kvs.empty()) return finish();
            self->request(store, timeout, list_atom::value, share(shards::map_range()))
                .then(
                    [this](const shared<mvcc::range_response>& at) {
                      if (at->kvs.empty()) return encrypt({}, false, 0);
                      auto map = policies::cluster::decode_shard_map(*at->kvs.front()->value);
                      if (!map) return again();
                      encrypt(*map, map->encrypted.has_value(), at->kvs.front()->mod_revision);
                    },
                    [this](caf::error&) { again(); });
          },
          [this](caf::error&) { again(); });
}

void new_store_state::encrypt(const policies::cluster::shard_map& map, bool there, mvcc::revision revision) {
  // Whoever writes objects in this process hears of the map before this actor does.
  auto confirm = [this] {
    self->request(shards, timeout, read_atom::value)
        .then([this](const shared<shards::shard_map>&, mvcc::revision) { finish(); }, [this](caf::error&) { again(); });
  };
  if (there) return confirm();
  mvcc::txn_request txn;
  auto key = shards::map_range().keys;
  txn.compares.push_back({key, mvcc::compare_target::mod_revision, mvcc::compare_operator::equal, revision, {}});
  mvcc::put_request put;
  put.key = key.key;
  put.value = mvcc::make_bytes(
      encode(policies::cluster::with_encryption(map, storage::encryption::key_id(random()), {"secrets"})));
  txn.success.emplace_back(std::move(put));
  self->request(store, timeout, write_atom::value, share(std::move(txn)))
      .then(
          [=, this](const shared<mvcc::txn_response>& written) {
            if (!written->succeeded) return again();
            spdlog::info("cluster: secrets_encrypted");
            confirm();
          },
          [this](caf::error&) { again(); });
}

namespace {

api::json::object describe(const new_store_state& s) {
  return {{"store", bool(s.store)}, {"shards", bool(s.shards)}, {"busy", s.busy}};
}

} // namespace

caf::behavior new_store(new_store_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                        std::function<void()> done) {
  self->state.random = env->random();
  self->state.done = std::move(done);
  const dependencies needs(self, directory);
  needs.bind(shards::store_role(0), self->state.store, [self] { self->state.look(); });
  needs.bind(shards::shards_role, self->state.shards, [self] { self->state.look(); });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](retry_atom) { self->state.look(); },
  };
}

} // namespace troupe::actors::cluster
