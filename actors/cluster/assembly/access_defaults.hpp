#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/api/object_table.hpp"
#include <deque>
#include <map>
#include <set>

namespace troupe::actors::cluster {

using access_defaults_actor = caf::typed_actor<
    /// Namespaces, roles or bindings have changed.
    caf::reacts_to<changed_atom, shared<informer::update>>>;

/// Brings the roles and bindings that every cluster has into the store, as Kubernetes does at each start: what is
/// missing is made, what is there gets what it lacks. Begins when the system namespaces exist, so that nobody waits for
/// it, and ends when the informers show that nothing is left to do.
struct access_defaults_state {
  static inline const char* name = "access_defaults";
  using self_pointer = stateful<access_defaults_state, access_defaults_actor::base>*;
  explicit access_defaults_state(self_pointer s) : self(s) {}

  void changed(const informer::update& u);
  /// Compares all defaults with the store and starts what is to be done.
  void compare();
  void next();
  void answered(std::string_view failure);

  /// Writes of one stage run together; roles come before those who are bound to them.
  struct write {
    int stage;
    shared<apiserver::call> call;
  };

  self_pointer self;
  apiserver::apiserver_actor api;
  std::map<api::group_resource, api::object_table> tables;
  std::deque<write> writes;
  std::size_t open = 0;       ///< calls under way
  int stage = 0;              ///< of these
  actor_timer compare_timer{self->core(), "compare", [this] { compare(); }};
};

access_defaults_actor::behavior_type access_defaults(access_defaults_state::self_pointer self,
                                                     directory::directory_actor directory);

} // namespace troupe::actors::cluster
