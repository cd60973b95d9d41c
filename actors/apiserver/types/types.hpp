#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/types/interface.hpp"
#include <map>
#include <optional>
#include <vector>

namespace troupe::actors::types {

/// The API groups that other servers serve.
struct remote_set {
  std::vector<policies::schema::remote_group> groups;
};

using api_groups_atom = caf::atom_constant<caf::atom("api_groups")>;

using types_actor = caf::typed_actor<
    /// CRDs have changed.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// The aggregator reports the groups of all APIServices.
    caf::reacts_to<api_groups_atom, remote_set>,
    /// Subscribes the actor to `roles::resource_types`.
    caf::reacts_to<watch_atom, caf::actor>>;

struct types_state {
  static inline const char* name = "types";
  using self_pointer = stateful<types_state, types_actor::base>*;
  explicit types_state(self_pointer s) : self(s) {}

  void definitions_changed(const informer::update& u);
  /// Replaces the types of the process, once both kinds of additions are known.
  void serve();

  self_pointer self;
  environment_ptr env;
  std::vector<caf::actor> subscribers;
  std::map<std::string, std::vector<policies::schema::descriptor>, std::less<>> custom; ///< by definition
  std::optional<std::int64_t> revision;                                                 ///< of the definitions
  std::optional<remote_set> remote;
  bool due = false; ///< A call of `serve` is scheduled.
};

/// Plays `types_actor`: follows the definitions of custom resources, and brings them and the groups of API services
/// into the environment, where everybody looks them up.
types_actor::behavior_type types(types_state::self_pointer self, environment_ptr env,
                                 directory::directory_actor directory);

} // namespace troupe::actors::types

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::types::remote_set)
