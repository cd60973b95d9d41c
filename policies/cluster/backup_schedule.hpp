#pragma once
#include "policies/api/time.hpp"
#include "policies/framework/events/component_conditions.hpp"
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// When a host takes scheduled backups, how it names them, and which ones it deletes.
namespace troupe::policies::cluster {

/// The names of one host's backups. Several hosts and clusters can share a directory or bucket, so a file with any
/// other name is never deleted.
class backup_names {
public:
  backup_names(std::string_view cluster_id, std::string_view node);

  [[nodiscard]] const std::string& prefix() const noexcept { return prefix_; }
  /// Returns a name such as "troupe-1a2b3c4d-host1-20260101T120000Z.backup".
  [[nodiscard]] std::string at(api::time_point taken) const;
  /// Returns nothing if `at` cannot produce the name.
  [[nodiscard]] std::optional<api::time_point> time_of(std::string_view name) const;
  /// Whether the name belongs to a backup whose write was interrupted.
  [[nodiscard]] bool is_partial(std::string_view name) const;

  // These two ignore backups that are dated after `now`, so that a clock that was once wrong can neither stop the
  // schedule nor displace good backups.
  [[nodiscard]] std::optional<api::time_point> newest(const std::vector<std::string>& names, api::time_point now) const;
  /// Returns all backups except for the newest `retention`.
  [[nodiscard]] std::vector<std::string> expired(std::vector<std::string> names, std::size_t retention,
                                                 api::time_point now) const;

private:
  std::string prefix_;
};

/// The result of one round, which takes a backup if one is due, and uploads the newest one if the bucket lacks it.
struct backup_result {
  std::optional<api::time_point> saved, uploaded; ///< When the newest backup in each place was taken
  node::component_failure failure;
};

[[nodiscard]] bool is_backup_due(std::optional<api::time_point> newest, api::duration interval, api::time_point now);

/// Returns the delay before the first round, and after a failed one.
[[nodiscard]] api::duration backup_retry_delay(api::duration interval);

/// Returns the time of the round after the one that has just ended.
[[nodiscard]] api::time_point next_backup_round(const backup_result& last, api::duration interval, api::time_point now);

/// Returns the last failure, or else whether the newest backup is older than two intervals.
[[nodiscard]] node::component_failure backup_problem(const backup_result& last, api::duration interval,
                                                     api::time_point now);

} // namespace troupe::policies::cluster
