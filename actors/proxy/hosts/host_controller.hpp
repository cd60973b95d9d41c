#pragma once
#include "actors/framework/controller/controller.hpp"
#include "policies/proxy/hosts/host_table.hpp"
#include <optional>

namespace troupe::actors::traffic {

using policies::traffic::host_table;

/// A controller whose plans also depend on the members of the cluster, and on which of them are connected.
struct host_binding {
  controller::binding what;
  /// Set by the actor for `what.plan`. It is empty until the state of every host is known.
  std::shared_ptr<std::optional<host_table>> hosts = std::make_shared<std::optional<host_table>>();
  /// Whether the plans depend on the connection of this member
  std::function<bool(const policies::cluster::node_record&)> watches = nullptr;
  /// Adds the keys whose plans depend on `hosts`.
  std::function<void(const controller::tables&, const controller::enqueue&)> all_keys = nullptr;
};

/// Runs the binding in the common controller loop. A host counts as lost one second after its link closes.
[[nodiscard]] caf::actor spawn_host_controller(caf::local_actor& parent, const environment_ptr& env,
                                               const directory::directory_actor& directory, std::uint64_t own_id,
                                               const host_binding& binding);

[[nodiscard]] policies::traffic::host_reports reports_in(const controller::tables& view);
/// Whether a change of a Node or Lease changes an annotation in which a host reports its ports.
[[nodiscard]] bool changes_report(const informer::change& c, std::string_view annotation);

} // namespace troupe::actors::traffic
