#pragma once
#include "policies/cluster/settings/catalog.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <set>

/// What hosts and the cluster exchange and store about settings (docs/reference/formats/joining.md).
namespace troupe::policies::stored_settings {

/// Says that a host did not work with certain values. Both fields are empty otherwise.
struct failed_values {
  std::string digest{}, cause{};
  bool operator==(const failed_values&) const = default;
};

struct host_report {
  std::string running{};      ///< The digest of the stored values that the host uses
  value_map overrides{};      ///< The digest of each flag's value, or an empty string if its file cannot be shared
  component_set flags_only{}; ///< The host ran these before it supported stored settings, so they ignore seeds.
  failed_values failure{};
  bool knows_extensions = false;
  value_map host_bound{};      ///< The host's values of the settings in `catalog::host_bound`
  std::int64_t generation = 0; ///< Hosts of generation 1 only set `knows_extensions`.

  [[nodiscard]] bool knows(std::string_view name) const;
  bool operator==(const host_report&) const = default;
};

/// `POST /troupe/v1/settings/sync`
struct sync_request {
  host_report report{};
  value_map flags{};        ///< The values of the overrides
  bool is_starting = false; ///< The host has not started its components, so it needs no turn.
  bool wants_turn = false;  ///< The host must restart to apply its values.
  bool is_degraded = false; ///< Its API server rejects requests until that restart.
  std::string time_zone{};  ///< The stored zone that the host uses. A new cluster takes it from the first report.
};

struct sync_response {
  std::int64_t revision = 0; ///< 0 if the cluster has never had settings
  value_map values{};
  component_set components{}; ///< The values are complete for these.
  bool has_turn = false;
  value_map differences{}; ///< Explains each setting in which the host differs from the cluster
};

/// A value that comes from a host's flag.
struct seeded_value {
  std::string value{};
  std::uint64_t owner = 0; ///< The node whose flag it follows, or 0
  bool operator==(const seeded_value&) const = default;
};

struct settings_version {
  value_map requested{}; ///< From the API objects. These take precedence.
  std::map<std::string, seeded_value, std::less<>> seeds{};
  bool operator==(const settings_version&) const = default;
};

struct rollout_state {
  std::int64_t revision = 0; ///< Increases whenever the target changes
  settings_version desired{}, stable{};
  bool active = false;      ///< Hosts are switching to the target.
  std::uint64_t holder = 0; ///< The only node that may restart, or 0
  std::int64_t turns = 0;   ///< How often a node has become the holder
  std::string failure{};    ///< Why `desired` was reverted
  std::string invalid{};    ///< Why the API objects were not accepted as `desired`
  /// The nodes without a store or an API server that have become the holder in this revision
  std::set<std::uint64_t> past_holders{};

  [[nodiscard]] const settings_version& target() const { return failure.empty() ? desired : stable; }
  bool operator==(const rollout_state&) const = default;
};

[[nodiscard]] api::json::object to_json(const host_report& report);
[[nodiscard]] api::json::object to_json(const sync_request& request);
[[nodiscard]] api::json::object to_json(const sync_response& response);
[[nodiscard]] api::json::object to_json(const rollout_state& state);
[[nodiscard]] host_report read_report(const api::json::object& document);
[[nodiscard]] sync_request read_sync_request(const api::json::object& document);
[[nodiscard]] error_or<sync_response> read_sync_response(const api::json::object& document);
[[nodiscard]] error_or<rollout_state> read_rollout(const api::json::object& document);

} // namespace troupe::policies::stored_settings
