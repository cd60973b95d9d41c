#pragma once
#include "actors/framework/directory/dependencies.hpp"
#include "policies/framework/events/component_conditions.hpp"
#include <functional>

namespace troupe::actors::events {

inline constexpr const char* node_conditions_role = "node_conditions";

/// Starts the actor that writes the failures of this node's components into the conditions of its Node.
[[nodiscard]] caf::actor spawn_node_conditions(caf::local_actor& parent, const directory::directory_actor& directory,
                                               std::string node_name, std::function<api::time_point()> now);

/// One condition, held by the component that owns it. The component watches `node_conditions_role` in the directory and
/// passes each new actor to `connect`.
class node_condition {
public:
  explicit node_condition(std::string type) : type_(std::move(type)) {}

  void bind(const dependencies& needs) {
    needs.watch(node_conditions_role, [this](const caf::strong_actor_ptr& writer) { connect(writer); });
  }
  void connect(const caf::strong_actor_ptr& writer);
  /// Only the first line of the message is shown. An empty reason clears the condition.
  void set(std::string reason, std::string_view message);
  void clear() { set({}, {}); }

private:
  void send() const;

  std::string type_;
  /// Unknown until the first result, so that a restart does not clear a condition that is still true.
  std::optional<policies::node::component_failure> state_;
  caf::actor writer_;
};

} // namespace troupe::actors::events
