#pragma once
#include "policies/backup/interface/backup_history.hpp"
#include "policies/framework/events/component_conditions.hpp"
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// When a host takes scheduled backups of the cluster, and how it names them.
namespace troupe::policies::cluster {

/// The names of one cluster's backups. Clusters can share a directory or bucket, so other names are ignored.
class backup_names {
public:
  explicit backup_names(std::string_view cluster_id);

  [[nodiscard]] const std::string& prefix() const noexcept { return prefix_; }
  /// Returns a name such as "troupe-1a2b3c4d-host1-20260101T120000Z.backup". The name suffix follows the time.
  [[nodiscard]] std::string name_of(const backup_entry& backup) const;
  /// Returns nothing if `name_of` cannot produce the name.
  [[nodiscard]] std::optional<backup_entry> parse(std::string_view name) const;

private:
  std::string prefix_;
};

/// The result of one round, which takes a backup if one is due, and uploads the newest one if the bucket lacks it.
struct backup_result {
  std::optional<api::time_point> saved, uploaded; ///< When the newest backup in each place was taken
  node::component_failure failure;
  std::string created{};        ///< The path of the backup that this round took, if any
  bool is_on_same_disk = false; ///< The backups would not survive the loss of the store's disk.
};

/// How often the schedule looks for lost files while nothing is due. Listing a bucket costs money.
inline constexpr std::chrono::minutes bucket_listing_period{60}, directory_listing_period{5};

/// Returns the delay before the first round, and after a failed one.
[[nodiscard]] api::duration backup_retry_delay(api::duration interval);

/// Returns the time of the round after the one that has just ended.
[[nodiscard]] api::time_point next_backup_round(const backup_result& last, api::duration interval, api::time_point now,
                                                api::duration listing_period = bucket_listing_period);

/// Returns the last failure, or else whether the newest backup is older than two intervals.
[[nodiscard]] node::component_failure backup_problem(const backup_result& last, api::duration interval,
                                                     api::time_point now);

} // namespace troupe::policies::cluster
