#pragma once
#include "actors/framework/directory/dependencies.hpp"
#include "policies/framework/events/component_conditions.hpp"
#include <functional>

namespace troupe::actors::events {

/// Accepts the type, reason and message of a condition.
using node_conditions_actor = caf::typed_actor<caf::reacts_to<status_atom, std::string, std::string, std::string>>;

/// Starts the actor that writes the failures of this node's components into the conditions of its Node.
[[nodiscard]] caf::actor spawn_node_conditions(caf::local_actor& parent, const directory::directory_actor& directory,
                                               std::string node_name, std::function<api::time_point()> now);

/// One condition, held by the component that owns it.
class node_condition {
public:
  explicit node_condition(std::string type) : type_(std::move(type)) {}

  /// Sends the condition to each new writer. This object must be part of the actor's state.
  void bind(const dependencies& needs);
  /// Only the first line of the message is shown. An empty reason clears the condition.
  void set(std::string reason, std::string_view message);
  void clear() { set({}, {}); }

private:
  void send() const;

  std::string type_;
  /// Unknown until the first result, so that a restart does not clear a condition that is still true.
  std::optional<policies::node::component_failure> state_;
  node_conditions_actor writer_;
};

} // namespace troupe::actors::events

namespace troupe::actors::roles {
inline const typed_role<events::node_conditions_actor> condition_writer{"node_conditions"};
} // namespace troupe::actors::roles
