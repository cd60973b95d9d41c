#pragma once
#include "policies/cluster/settings/messages.hpp"
#include "policies/text/error.hpp"
#include <optional>

/// A host's side of stored settings.
namespace troupe::policies::stored_settings {

struct host_values {
  value_map values{};
  component_set components{}; ///< The values are complete for these. Other components must not serve.
  bool operator==(const host_values&) const = default;
};

/// The content of stored-settings.json.
struct local_copy {
  std::string cluster_id{};
  std::int64_t serial = 0; ///< cluster.json records it too, which reveals a missing or outdated file.
  host_values applied{};
  std::optional<host_values> trial{}; ///< Replaces `applied` once the host has worked with it
  std::int64_t trial_starts = 0;
  value_map known_problems{}; ///< The keys are the reasons of the health problems that the host had before the trial.
  failed_values failure{};    ///< Kept until the cluster has received it
  bool operator==(const local_copy&) const = default;

  /// Counts a start, and ends a trial that has crashed the process repeatedly.
  void note_start(const value_map& overrides);
  /// Returns what the host starts with. That is nothing if even the applied values have failed.
  [[nodiscard]] host_values usable(const value_map& overrides) const;
  /// Records that the usable values do not work. Returns whether a start with other values can follow.
  bool note_failure(const value_map& overrides, std::string cause);
};

[[nodiscard]] std::string encode(const local_copy& copy);
/// Fails if the file is damaged, belongs to another cluster, or is older than `serial`.
[[nodiscard]] error_or<local_copy> decode_local_copy(std::string_view content, std::string_view cluster_id,
                                                     std::int64_t serial);

/// Removes what a host with these components must not keep.
[[nodiscard]] host_values restricted_to(const catalog& known, host_values from, component_set components);
/// Whether the change affects one of the `running` components that has already started.
[[nodiscard]] bool needs_restart(const catalog& known, const host_values& from, const host_values& to,
                                 const value_map& overrides, component_set running);

} // namespace troupe::policies::stored_settings
