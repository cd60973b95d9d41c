#pragma once
#include "policies/cluster/settings/messages.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <optional>
#include <vector>

namespace troupe::policies::stored_settings {

/// A holder that has not reported for this long has failed. A host gives up its own trial earlier.
inline constexpr std::chrono::seconds turn_timeout{90};
/// If no host takes a turn for this long, the remaining hosts are offline and the rollout ends without them.
inline constexpr std::chrono::seconds idle_timeout{10};

struct member_host {
  std::uint64_t id = 0;
  std::string name{};
  component_set components{};
  bool store_is_away = false;
  std::optional<host_report> report{}; ///< Unset while the host runs a release without stored settings
};

/// The cluster's side of stored settings. The caller reads the state and the hosts from the store, calls a method,
/// and writes back what has changed.
///
/// Hosts pull their values and request a turn before they restart, so an offline host never holds up the others.
/// The exception is an offline member of the store: the other members wait, because a restart could cost the quorum.
///
/// A worker causes a revert only if the change is limited to settings that the control plane does not use. Any other
/// change continues without it. Other hosts wait for each worker at most once per change.
class rollout {
public:
  explicit rollout(const catalog& known) : known_(&known) {}

  /// Handles a request of the member `node`.
  [[nodiscard]] sync_response sync(std::uint64_t node, const sync_request& request);
  /// Validates a version and makes it the desired one.
  [[nodiscard]] error_or<> propose(settings_version next);
  /// Takes over the data of the API objects, or records why it is invalid.
  void import_objects(value_map requested);
  /// Returns the version that `troupe config set` or `unset` asks for.
  [[nodiscard]] error_or<settings_version> edited(value_map requested, const value_map& set,
                                                  const value_map& unset) const;
  /// Rolls out a reverted version again.
  void retry();
  /// Applies the timeouts and ends a finished rollout. The state has not changed for `idle`.
  void advance(std::chrono::nanoseconds idle);

  /// Returns the values that differ from the defaults.
  [[nodiscard]] value_map merged(const settings_version& version) const;
  /// Returns the values that a host receives, including those that it overrides.
  [[nodiscard]] value_map values_for(const member_host& host, const settings_version& version) const;
  [[nodiscard]] bool is_current(const member_host& host) const;
  [[nodiscard]] value_map differences(const member_host& host) const;
  /// Returns the unreachable members of the store that keep `host` from restarting, or an empty string.
  [[nodiscard]] std::string blockers(const member_host& host) const;
  /// Whether all API servers can store the setting.
  [[nodiscard]] bool supports(std::string_view name) const;
  /// Lists the host settings that no other host with the `removed` components has. Returns an empty string for none.
  [[nodiscard]] std::string lost_flags(std::uint64_t node, component_set removed) const;
  [[nodiscard]] const member_host* find(std::uint64_t node) const;
  [[nodiscard]] const catalog& known() const { return *known_; }

  rollout_state state;
  std::vector<member_host> hosts;

private:
  [[nodiscard]] bool takes_seed(const member_host& host, std::string_view name) const;
  [[nodiscard]] bool is_shared(std::string_view name, std::uint64_t owner) const;
  [[nodiscard]] std::string expected_digest(const member_host& host, const settings_version& version) const;
  [[nodiscard]] std::string update_seeds(const member_host& host, const sync_request& request);
  [[nodiscard]] error_or<> seed_time_zone(const member_host& host, const std::string& zone);
  void revert(std::string cause);
  void begin();

  const catalog* known_;
};

// What administrators see of the settings. No result contains a credential.

/// The response to `GET /troupe/v1/settings`.
[[nodiscard]] api::json::object describe(const rollout& current);
/// The data of the status ConfigMap.
[[nodiscard]] value_map status_data(const rollout& current);
/// Lists the settings whose value differs between the targets.
[[nodiscard]] api::json::array describe_changes(const rollout& before, const rollout& after);
/// Explains which hosts lack their settings and are not about to get them. Returns an empty string if none do.
[[nodiscard]] std::string stalled_hosts(const rollout& current);

} // namespace troupe::policies::stored_settings
