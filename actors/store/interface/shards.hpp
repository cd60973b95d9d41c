#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/client.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/directory/role.hpp"
#include "actors/store/interface/messages.hpp"
#include "policies/store/interface/shard_map.hpp"
#include <caf/actor.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::policies::cluster {

template <class Inspector> typename Inspector::result_type inspect(Inspector& f, shard_map& x) {
  if constexpr (Inspector::reads_state) {
    auto text = encode(x);
    return f(caf::meta::type_name("shard_map"), text);
  } else {
    std::string text;
    if (auto err = f(text)) return err;
    auto map = decode_shard_map(text);
    if (!map) return caf::make_error(caf::sec::invalid_argument); // The default map would misdirect writes.
    x = std::move(*map);
    return {};
  }
}

} // namespace troupe::policies::cluster

namespace troupe::actors::shards {

using policies::cluster::shard_map;

/// The shards as this process sees them, for people.
struct shards_status {
  shard_map map;
  /// By shard, the member that serves this host. A shard without one is left out.
  std::vector<std::pair<std::uint32_t, store::store_status>> members;
};
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, shards_status& x) {
  return f(caf::meta::type_name("shards_status"), x.map, x.members);
}

/// The map of shards, as this process knows it. Directory role: "shards".
using shards_actor = caf::typed_actor<
  /// Subscribes an actor: it gets `(changed_atom, shared<shard_map>)` now, as soon as the map is known, and at each
  /// change.
  caf::reacts_to<watch_atom, caf::actor>,
  /// The map, not older than anything that was acknowledged before the question, with the revision of shard 0 of which
  /// that is true. Fails with `unavailable` while shard 0 does not answer.
  caf::replies_to<read_atom>::with<shared<shard_map>, store::mvcc::revision>,
  /// The map with the state of each member. Fails with `unavailable` before the map is known.
  caf::replies_to<status_atom>::with<shared<shards_status>>>;

class client : public basic_client<shards_actor> {
public:
  using basic_client::basic_client;
  auto current_map() const { return request(read_atom::value); }
  auto status() const { return request(status_atom::value); }
};

} // namespace troupe::actors::shards

namespace troupe::actors::roles {
inline const typed_role<shards::shards_actor> shard_manager{"shards"};
} // namespace troupe::actors::roles
