#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/framework/node_record.hpp"
#include <caf/actor.hpp>
#include <vector>

namespace troupe::actors::cluster {

/// What this node says of itself in its record; the rest of the record is the cluster's.
struct membership_config {
  policies::cluster::node_record self;
  bool founder = false; ///< the first node makes its own record; all others have theirs from whoever admitted them
  std::string roster_file{}; ///< Has the last readable version of a record that is unreadable at the start.
  caf::timespan timeout{std::chrono::seconds(5)};
  caf::timespan retry_delay{std::chrono::milliseconds(200)};
};

using membership_actor = caf::typed_actor<
    /// Subscribes an actor, which gets `(nodes_atom, shared<node_list>)` now and at each change.
    caf::reacts_to<watch_atom, caf::actor>,
    /// From the store: events of the watch on the node records.
    caf::reacts_to<event_atom, shared<store::event_batch>>>;

struct membership_state {
  static inline const char* name = "membership";
  using self_pointer = stateful<membership_state, membership_actor::base>*;
  explicit membership_state(self_pointer s) : self(s) {}

  [[nodiscard]] store::client store_client() const { return {self->core(), store, config.timeout}; }
  task<> load();
  void loaded(const store::mvcc::range_response& found);
  void events(const store::event_batch& batch);
  void retry();
  /// Brings this node's record up to its configuration.
  void announce(const store::mvcc::range_response& found);
  void write(const policies::cluster::node_record& record, store::mvcc::revision of);
  void subscribe(const caf::actor& subscriber);

  self_pointer self;
  membership_config config;
  environment_ptr env;
  store::store_actor store;                                  ///< null while there is none
  store::store_actor watched;                                ///< the member that has the current watch
  shared<std::vector<policies::cluster::node_record>> nodes; ///< null before the first load
  std::vector<caf::actor> subscribers;
  std::uint64_t watch = 0; ///< number of the current watch; batches of older ones are dropped
  bool writing = false;
};

/// `membership(self, env, directory, config)`: follows the records of all nodes in the store and keeps this node's own
/// one right. Directory role: "membership".
membership_actor::behavior_type membership(membership_state::self_pointer self, environment_ptr env,
                                           directory::directory_actor directory, membership_config config);

} // namespace troupe::actors::cluster
