#pragma once
#include "actors/framework/base/client.hpp"
#include "actors/framework/directory/role.hpp"
#include <caf/typed_actor.hpp>
#include <string>

namespace troupe::actors::chaos {

/// Breaks its own node on purpose: there is one only where the node was started for that.
using chaos_actor = caf::typed_actor<
  /// `{"order": "begin", "by": "jane", "fault": …}`, `{"order": "heal", …}` or `{"order": "list"}`, as a JSON object,
  /// answered by one. "beginApp" has an application's fault in "app", and "endApp" its "id".
  /// Never fails: what is wrong stands in "error".
  caf::replies_to<call_atom, std::string>::with<std::string>,
  /// See `kubelet::sandbox_hook_actor`.
  caf::replies_to<make_atom, std::string>::with<std::string>>;

class client : public basic_client<chaos_actor> {
public:
  using basic_client::basic_client;
  auto order(const std::string& document) const { return request(call_atom::value, document); }
};

} // namespace troupe::actors::chaos

namespace troupe::actors::roles {
/// Only this process can reach it. Other nodes send their orders to the inspector.
inline const typed_role<chaos::chaos_actor> fault_injector{"chaos"};
} // namespace troupe::actors::roles
