#pragma once
#include "actors/apiserver/types/messages.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include <map>
#include <optional>
#include <vector>

namespace troupe::actors::types {

struct types_state {
  static inline const char* name = "types";
  using self_pointer = stateful<types_state>*;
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
  bool due = false; ///< a message to serve them is under way
};

/// Plays `types_actor`: follows the definitions of custom resources, and brings them and the groups of API services
/// into the environment, where everybody looks them up.
caf::behavior types(types_state::self_pointer self, environment_ptr env, directory::directory_actor directory);

} // namespace troupe::actors::types
