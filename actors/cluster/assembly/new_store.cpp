#include "actors/cluster/assembly/new_store.hpp"
#include "actors/cluster/assembly/default_object_problem.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/stores.hpp"
#include "storage/encryption/cipher.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

namespace mvcc = store::mvcc;

constexpr auto new_store_timeout = caf::timespan{std::chrono::seconds(5)};
constexpr auto new_store_retry_delay = caf::timespan{std::chrono::milliseconds(50)};

} // namespace

store::client new_store_state::store_client() const { return {self->core(), store, new_store_timeout}; }

void new_store_state::again() {
  busy = false;
  self->after("retry", new_store_retry_delay, [this] { start_task(run()); });
}

void new_store_state::finish() {
  done();
  self->quit();
}

task<> new_store_state::run() {
  if (!store || !shards || std::exchange(busy, true)) co_return;
  try {
    // A store without a Namespace is new, because no other object can be written before the first one.
    mvcc::range_request namespaces;
    namespaces.keys = mvcc::key_range::prefix(api::storage_prefix({"", "namespaces"}));
    namespaces.limit = 1;
    namespaces.keys_only = true;
    const auto found = co_await store_client().range(std::move(namespaces));
    if (!found->kvs.empty()) co_return finish();

    const auto response = co_await store_client().range(shards::map_range());
    const auto stored = shards::stored_map_in(*response);
    if (!stored) {
      default_object_failed(*self, "store/0", "cannot read the shard map: " + stored.error().message());
      co_return again();
    }
    if (!stored->map.encrypted) {
      const std::set<std::string> types{"secrets"};
      const auto key = cipher->new_key_id(random());
      const auto next = policies::cluster::with_encryption(stored->map, key, types, cipher->is_independent(key));
      const auto written = co_await store_client().txn(shards::map_update(next, stored->revision));
      if (!written->succeeded) co_return again();
      spdlog::info("cluster: secrets_encrypted");
    }
    // The shards actor notifies this process's API server of the new map before it responds.
    co_await shards::client(self->core(), shards, new_store_timeout).current_map();
    finish();
  } catch (const request_error& error) {
    default_object_failed(*self, "store/0", error.what());
    again();
  }
}

namespace {

api::json::object describe(const new_store_state& s) {
  return {{"store", bool(s.store)}, {"shards", bool(s.shards)}, {"busy", s.busy}};
}

} // namespace

task_actor::behavior_type new_store(new_store_state::self_pointer self, const environment_ptr& env,
                                    const directory::directory_actor& directory, shards::cipher_ptr cipher,
                                    std::function<void()> done) {
  self->state.cipher = std::move(cipher);
  self->state.random = env->random();
  self->state.done = std::move(done);
  const dependencies needs(self, directory);
  needs.bind(roles::store_shard(0), self->state.store, [self] { start_task(self->state.run()); });
  needs.bind(roles::shard_manager, self->state.shards, [self] { start_task(self->state.run()); });
  tell_state(self, [self] { return describe(self->state); });
  return no_messages();
}

} // namespace troupe::actors::cluster
