#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/components.hpp"
#include "policies/framework/tracing/recent_activity.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::inspection {

/// One actor, as the inspector of its process sees it.
struct actor_sample {
  std::uint64_t id = 0;
  std::uint64_t parent = 0;       ///< who spawned it; 0 for a root
  std::string name;               ///< of its kind: "informer"
  std::string label;              ///< what its supervisor calls it: "informer/pods"; empty for others
  std::vector<std::string> roles; ///< that it plays in the directory of its process
  std::uint64_t mailbox = 0;      ///< messages that wait
  std::uint64_t handled = 0, busy_ns = 0;
  std::uint64_t age_ns = 0, p50_ns = 0, p99_ns = 0;
  std::uint64_t restarts = 0;
  std::string last_error;           ///< why it ended before it was made again
  bool paused = false;              ///< by somebody's order
  std::string component{};          ///< One of `actor_groups`
  message_timing recent{};          ///< Of the node's window
  std::vector<type_timing> types{}; ///< The same by message type, slowest first
  std::string slowest_type{};
  std::uint64_t waiting_ns = 0, running_ns = 0; ///< Of a message that still waits, and a handler that still runs
  std::string running_type{};
  bool has_own_thread = false; ///< Its handlers may block.

  [[nodiscard]] const std::string& shown_name() const noexcept { return label.empty() ? name : label; }
  bool operator==(const actor_sample&) const = default;
};

/// All actors of a process at one moment.
struct node_sample {
  std::uint64_t node = 0;
  std::string name;
  std::int64_t at_ns = 0;         ///< on a clock of the process that never jumps
  std::uint64_t memory_bytes = 0; ///< of the whole process
  std::string error;              ///< why there is nothing below
  std::vector<actor_sample> actors;
  /// From the node's record, so it is known even if there is an error. Unset if an older release responded.
  std::optional<cluster::component_set> components{};
  cluster::component_set disabled{}; ///< Assigned to the node, but disabled and not in `components`
  std::uint64_t window_ns = 0;       ///< The time that recent timings cover. It is 0 for an older release.
  bool operator==(const node_sample&) const = default;
};

[[nodiscard]] api::json::array names_of(cluster::component_set components);
/// Writes the sample's components to a node's document, if they are known.
void add_components(const node_sample& s, api::json::object& to);

[[nodiscard]] api::json::object document(const node_sample& s);
/// Removes the timings by message type, which are most of a sample's size, unless `keep` is set.
[[nodiscard]] node_sample with_types(node_sample s, bool keep);
[[nodiscard]] actor_sample read_actor(const api::json::object& encoded);
/// What is missing or of another type is left at its default.
[[nodiscard]] node_sample read_node(const api::json::value& v);

/// The samples of `{"nodes": […]}`.
[[nodiscard]] std::vector<node_sample> read_nodes(const api::json::object& o);

/// Takes the inspector out, with whatever it has spawned.
void hide_inspectors(node_sample& s);

struct actor_address {
  std::string node;
  std::uint64_t id = 0;
  bool operator==(const actor_address&) const = default;
};

/// Finds the only actor with this name. The name that a supervisor has given takes precedence over a role, and a role
/// over a kind. Fails if a node has not responded, because it could have an actor of the same name.
[[nodiscard]] error_or<actor_address> find_actor(const std::vector<node_sample>& nodes, std::string_view name);

} // namespace troupe::policies::inspection
