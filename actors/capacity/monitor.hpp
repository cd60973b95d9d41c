#pragma once
#include "actors/capacity/store_space.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/directory/role.hpp"
#include "actors/framework/settings/fwd.hpp"
#include "policies/framework/capacity/pressure.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <caf/typed_actor.hpp>

namespace troupe::actors::capacity {

/// In bytes. With 0, a limit comes from the machine.
struct capacity_options {
  std::uint64_t memory = 0, storage = 0;
};
void declare_capacity_settings(settings::table& table);

/// What the capacity monitor needs from the machine. Only `save_pauses` may block. It runs on another thread than the
/// other methods.
class capacity_probe {
public:
  virtual ~capacity_probe() = default;
  /// These two return 0 bytes if they fail.
  [[nodiscard]] virtual policies::capacity::memory_limit memory_limit() = 0;
  [[nodiscard]] virtual std::uint64_t memory_used() = 0;
  /// Returns the allocator's free memory to the system.
  virtual void release_memory() = 0;
  /// These two keep the state of `controller_pause` in case the process is killed.
  [[nodiscard]] virtual unsigned saved_pauses() = 0;
  [[nodiscard]] virtual error_or<> save_pauses(unsigned count) = 0;
  /// Turns huge pages on or off for the heap, as `wants_huge_pages` decides.
  virtual void adjust_page_size(std::uint64_t /*used*/, std::uint64_t /*budget*/) {}
};

struct capacity_config {
  std::uint64_t node_id = 0;
  std::string node_name;
  bool serves_api = false, has_store = false;
  capacity_options options{};
  std::shared_ptr<capacity_probe> probe{};
  /// If it is null, the disk does not limit the storage quota.
  std::shared_ptr<const store_space> store{};
};

/// Sets the limit and the initial pause. Call it before any component sizes its buffers.
void initialize_budget(memory_budget& budget, const capacity_options& options, capacity_probe& probe);

using measure_atom = caf::atom_constant<caf::atom("measure")>;
using disk_visited_atom = caf::atom_constant<caf::atom("cap_visitd")>;
using pause_changed_atom = caf::atom_constant<caf::atom("pause_chg")>;
using capacity_monitor_actor = caf::typed_actor<
    /// The stored data has grown.
    caf::reacts_to<measure_atom>,
    /// From its child: the pauses that are saved.
    caf::reacts_to<disk_visited_atom, std::uint32_t>,
    /// Subscribes the placement actor to `pause_changed_atom`.
    caf::reacts_to<watch_atom, caf::actor>,
    /// The node records have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// See `capacity_peer`.
    caf::reacts_to<changed_atom, std::uint64_t, std::string>>;

/// Spawns the actor that measures this host, keeps its `memory_budget` current, and reports health problems.
[[nodiscard]] capacity_monitor_actor spawn_capacity_monitor(caf::local_actor& parent, const environment_ptr& env,
                                                            const directory::directory_actor& directory,
                                                            const capacity_config& config);

/// Receives the ID and the encoded limits of another API server.
using capacity_peer = caf::typed_actor<caf::reacts_to<changed_atom, std::uint64_t, std::string>>;

} // namespace troupe::actors::capacity

namespace troupe::actors::roles {
inline auto capacity_of(std::uint64_t node) {
  return typed_role<capacity::capacity_peer>("capacity/" + std::to_string(node));
}
/// Sends `pause_changed_atom` when `memory_budget::controllers_paused` may have changed.
inline const typed_role<publisher_actor> controller_pauses{"controller_pauses"};
} // namespace troupe::actors::roles
