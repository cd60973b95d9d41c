#pragma once
#include "policies/api/json.hpp"
#include "policies/diagnostics/chaos/owner.hpp"
#include "policies/framework/components.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::policies::documents {
class document;
}

/// The language of chaos: what cluster, what it is asked to do, what breaks, and what must hold. Times are virtual or
/// real milliseconds since the cluster was ready, as the engine has it.
namespace troupe::policies::chaos {

/// What pods are on the nodes: simulated, or containers. The simulated engine has no others than the first.
enum class pod_kind : std::uint8_t { hollow, embedded };
struct shape {
  std::uint32_t control_plane = 3, workers = 5;
  pod_kind pods = pod_kind::hollow;
  bool random_placement = false; ///< The seed chooses the components of each node.
  bool tiny_limits = false;      ///< The seed lowers the `tunable` limits.
  std::uint32_t shards = 1;      ///< The second shard has the Secrets, and the third has the Leases.
};
/// The resources that can move between shards. The one at index N starts in shard N, if that exists, and else in 0.
inline constexpr std::array<std::string_view, 3> movable_resources{"configmaps", "secrets",
                                                                   "leases.coordination.k8s.io"};
/// "hollow" and "embedded", as `troupe up --runtime` has them.
[[nodiscard]] std::string_view text(pod_kind k) noexcept;
[[nodiscard]] std::optional<pod_kind> read_pod_kind(std::string_view name) noexcept;

/// Clients that read and write config maps, each write under the condition that nobody wrote before.
struct register_load {
  std::uint32_t keys = 4, clients = 0;
  std::uint64_t every_ms = 200; ///< about, of one client
};
/// Deployments whose image and size change.
struct rollout_load {
  std::uint32_t deployments = 0, replicas = 4;
  std::uint64_t every_ms = 10'000; ///< between two changes
};
/// Objects that people write beside those of controllers and that nothing may change or delete; each set has one of
/// every kind that a controller might take for its own.
struct handwritten_load {
  std::uint32_t sets = 0;
};
/// Deployments that nobody changes, and whose pods must live and run all the time.
struct steady_load {
  std::uint32_t deployments = 0, replicas = 4;
};
/// Stateful sets whose image and size change, and whose pods are deleted, some with their claims.
struct identity_load {
  std::uint32_t sets = 0, replicas = 3;
  std::uint32_t claims = 0; ///< of each pod
  std::uint64_t every_ms = 10'000; ///< between two changes
};
/// Daemon sets whose image and way of updating change.
struct daemon_load {
  std::uint32_t sets = 0;
  std::uint64_t every_ms = 10'000; ///< between two changes
};
/// Custom resource definitions that come and go, with objects.
struct type_load {
  std::uint64_t every_ms = 0; ///< between two changes; 0: none
  std::uint32_t objects = 6;  ///< written after each
};
/// Deployments with autoscalers, one above, one at and one below its target, whose sizes somebody changes.
struct autoscaler_load {
  std::uint32_t sets = 0;
  std::uint64_t every_ms = 40'000; ///< between two changes
};
/// Jobs that come several at once, and go when they are complete.
struct job_load {
  std::uint64_t every_ms = 0; ///< 0: none
  std::uint32_t jobs = 3, pods = 3; ///< of one burst, and of one job
};
/// Namespaces that come, with objects in them, and go.
struct namespace_load {
  std::uint64_t every_ms = 0; ///< 0: none
  std::uint32_t objects = 5;
};
/// Clients that watch resources through the API servers' caches, and resume elsewhere every now and then.
struct watch_load {
  std::uint32_t clients = 0;      ///< Of each resource
  std::uint64_t every_ms = 5'000; ///< about, of one client
  std::vector<std::string> resources{"configmaps"};
};
/// Pods with somebody else's controller, which a replica set would select.
struct stranger_load {
  std::uint32_t pods = 0;
};
/// An action that repeats at random intervals.
struct periodic_load {
  std::uint64_t every_ms = 0; ///< The mean interval, or 0 for never
  std::uint32_t objects = 1;  ///< How many objects each action writes
};
struct workload {
  owner_load owner;
  register_load registers;
  rollout_load rollouts;
  steady_load steady;
  handwritten_load handwritten;
  identity_load identities;
  daemon_load daemons;
  type_load types;
  autoscaler_load autoscalers;
  job_load jobs;
  namespace_load namespaces;
  watch_load watches;
  periodic_load guards; ///< Objects with a finalizer are deleted, and released a while later.
  stranger_load strangers;
  periodic_load bursts{.objects = 16}, competing_pods{.objects = 3}, one_shot_jobs, revocations, unusual_values;
  periodic_load secrets{}, rotations{}, setting_changes{};
};

enum class fault_kind : std::uint8_t {
  crash,   ///< a process is killed; its peers see closed connections
  power,   ///< a host goes dark; its peers see silence
  pause,   ///< a process stands still, its mail waits
  cut,     ///< two nodes lose each other
  one_way, ///< one node does not reach another any more, but hears it
  isolate, ///< one node loses all others
  split,   ///< two groups of nodes lose each other
  slow,    ///< the whole network is slow
  reset,   ///< all connections of a node break
  skew,    ///< a wall clock jumps, and later back
  slow_disk,   ///< every write of the store's log takes a while
  full_disk,   ///< The disk has no free space beyond the store's reserve.
  failing_sync,///< syncs fail, and what was to be synced may be there or not
  bit_rot,     ///< reads find damage
  slow_actor,  ///< actors of one kind need a while for each message
  container_kill, ///< a container's process is killed
  loss,    ///< a share of the packets of a node, or between two, is lost
  add_component,    ///< `node` starts a component
  remove_component, ///< `node` stops a component
  move_component,   ///< a component moves from `other` to `node`
  lost_store,       ///< The process restarts, and its store is missing until the fault ends.
  lost_shard,       ///< One replica disappears while the process runs.
  damaged_file,     ///< A file outside the store is damaged, and the node must repair it.
  interrupted_write, ///< The power fails between two writes of files outside the store.
  failing_write,     ///< Writes of the store's log fail, as on a full disk whose reserve is used up.
  hung_disk,         ///< Operations on the data directory do not return.
  new_address,       ///< The host gets another address, and keeps it.
  slow_link,         ///< All links of a node have a delay and little bandwidth.
  low_memory,        ///< The process nearly fills the host's memory.
  restart_loop,      ///< The process is killed `amount_ms` after each start.
  disk_rollback,     ///< The host's disk is copied. At the end, the host restarts from the copy.
  stale_clone,       ///< The same, but the copy starts at another address.
  restore,           ///< The host takes a backup. At the end, the control plane is lost, and the host restores it.
  old_release,       ///< The host restarts with the previous release, and at the end with the current one.
  move_resource,     ///< `resource` moves to `shard`, after all earlier moves.
};
[[nodiscard]] std::string_view text(fault_kind k) noexcept;
[[nodiscard]] std::optional<fault_kind> read_fault_kind(std::string_view name) noexcept;

/// One fault and, after its time, its healing.
struct fault {
  std::uint64_t at_ms = 0, for_ms = 0;
  fault_kind what = fault_kind::crash;
  std::uint64_t node = 0, other = 0; ///< nodes are 1 to n, those of the control plane first
  std::set<std::uint64_t> side;      ///< of a split
  std::int64_t amount_ms = 0;        ///< of what is slow the delay, of `skew` the error
  std::string actor;                 ///< of `slow_actor`: the name of the kind
  std::uint32_t percent = 0;         ///< of `loss`: the share; without `other` it is that of all ways of the node
  std::optional<cluster::component> component; ///< of a fault that changes the placement
  std::string resource{};                      ///< One of `movable_resources`
  std::uint32_t shard = 0;
};

/// Faults that chance picks.
struct fault_mix {
  std::uint64_t every_ms = 0;                  ///< about; 0: none
  std::uint64_t for_min_ms = 500, for_max_ms = 15'000;
  std::map<fault_kind, std::uint32_t> weights; ///< of the kinds that may be; empty: all alike
  std::uint32_t control_plane_percent = 60;    ///< how often a node of the control plane is the victim
  bool near_timeouts = false;                  ///< Each fault lasts about as long as one of the cluster's timeouts.
};

/// A phase after the other faults, throughout which a minority of the hosts is faulty.
struct lasting_faults {
  std::uint64_t for_ms = 0;                                  ///< 0 if there is no such phase
  std::uint64_t progress_ms = 15'000, detection_ms = 30'000; ///< The deadlines of the two checks
  std::map<fault_kind, std::uint32_t> weights{};
};

/// What a seed can add to a scenario (features.hpp).
enum class feature : std::uint8_t {
  renewals, shards, rotation, restores, disk_copies, address_changes, moves, mixed_versions
};
inline constexpr std::array<std::string_view, 8> feature_names{
    "renewals", "shards", "rotation", "restores", "diskCopies", "addressChanges", "moves", "mixedVersions"};
[[nodiscard]] constexpr std::string_view name_of(feature f) { return feature_names.at(static_cast<std::size_t>(f)); }

struct scenario {
  std::string name, description;
  shape cluster;
  std::uint64_t run_ms = 60'000;       ///< how long workload and faults go on
  std::uint64_t ready_ms = 60'000;     ///< bound for the start of the cluster
  std::uint64_t converge_ms = 120'000; ///< bound for everything to be in order after the last fault
  workload load;
  fault_mix random;
  std::vector<fault> schedule;
  std::set<std::string> checks; ///< names of `known_checks`; empty: all
  lasting_faults lasting{};
  bool forbids_failovers = false; ///< The faults are only load, so no leader may change.
  std::set<feature> features{};      ///< Each seed picks a subset.
};

[[nodiscard]] const std::set<std::string>& known_checks();
[[nodiscard]] inline bool checks(const scenario& s, const std::string& name) {
  return s.checks.empty() || s.checks.contains(name);
}

/// Whether the fault has no effect on a node without the store.
[[nodiscard]] bool needs_store(fault_kind k) noexcept;

/// Reads a scenario document; the error is a sentence that names the field. Unknown fields are errors.
[[nodiscard]] error_or<scenario> read_scenario(const api::json::object& document);
/// The same; the error also says where the field stands.
[[nodiscard]] error_or<scenario> read_scenario(const documents::document& document);
/// "90s", "1m30s", "250ms", "2h" as milliseconds.
[[nodiscard]] error_or<std::uint64_t> read_duration(std::string_view text);
/// The same, or with a minus before it.
[[nodiscard]] error_or<std::int64_t> read_signed_duration(std::string_view text);

/// "20%", from 1 to 100.
[[nodiscard]] error_or<std::uint32_t> read_share(std::string_view text);
/// As `read_duration` takes it, for people: "90s" is "1m30s"; what is no whole second has milliseconds.
[[nodiscard]] std::string duration_text(std::uint64_t ms);

} // namespace troupe::policies::chaos
