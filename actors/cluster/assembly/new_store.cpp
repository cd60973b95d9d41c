#include "actors/cluster/assembly/new_store.hpp"
#include "actors/cluster/assembly/default_object_problem.hpp"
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

task<> new_store_state::run() {
  if (!store || !shards || std::exchange(busy, true)) co_return;
  try {
    // A store without a Namespace is new, because no other object can be written before the first one.
    mvcc::range_request namespaces;
    namespaces.keys = mvcc::key_range::prefix(api::storage_prefix({"", "namespaces"}));
    namespaces.limit = 1;
    namespaces.keys_only = true;
    const auto namespace_query = share(std::move(namespaces));
    const auto found = co_await self->request(store, timeout, list_atom::value, namespace_query);
    if (!found->kvs.empty()) co_return finish();

    const auto map_query = share(shards::map_range());
    const auto response = co_await self->request(store, timeout, list_atom::value, map_query);
    const auto stored = shards::stored_map_in(*response);
    if (!stored) {
      default_object_failed(*self, "store/0", "cannot read the shard map: " + stored.error());
      co_return again();
    }
    if (stored->map.encrypted) co_return confirm();

    const std::set<std::string> types{"secrets"};
    const auto key = cipher->new_key_id(random());
    const auto next = policies::cluster::with_encryption(stored->map, key, types, cipher->is_independent(key));
    const auto update = share(shards::map_update(next, stored->revision));
    const auto written = co_await self->request(store, timeout, write_atom::value, update);
    if (!written->succeeded) co_return again();
    spdlog::info("cluster: secrets_encrypted");
    confirm();
  } catch (const request_error& error) {
    default_object_failed(*self, "store/0", error.what());
    again();
  }
}

/// The shards actor notifies this process's API server of the new map before it responds.
void new_store_state::confirm() {
  self->request(shards, timeout, read_atom::value)
      .then([this](const shared<shards::shard_map>&, mvcc::revision) { finish(); },
            [this](caf::error& error) {
              default_object_failed(*self, "store/0", text_of(error));
              again();
            });
}

namespace {

api::json::object describe(const new_store_state& s) {
  return {{"store", bool(s.store)}, {"shards", bool(s.shards)}, {"busy", s.busy}};
}

} // namespace

caf::behavior new_store(new_store_state::self_pointer self, const environment_ptr& env,
                        const directory::directory_actor& directory, shards::cipher_ptr cipher,
                        std::function<void()> done) {
  self->state.cipher = std::move(cipher);
  self->state.random = env->random();
  self->state.done = std::move(done);
  const dependencies needs(self, directory);
  needs.bind(shards::store_role(0), self->state.store, [self] { start_task(self->state.run()); });
  needs.bind(shards::shards_role, self->state.shards, [self] { start_task(self->state.run()); });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](retry_atom) { start_task(self->state.run()); },
  };
}

} // namespace troupe::actors::cluster
