#pragma once
#include "policies/backup/interface/backup_protection.hpp"
#include "policies/volumes/interface/backup_job.hpp"
#include <variant>

/// The requests and results of `troupe backup` and `troupe volume`. docs/reference/formats/volume-backups.md describes
/// their JSON. In a `scope`, an empty namespace or name means all.
namespace troupe::policies::cluster {

struct empty_request {};
struct list_request {
  api::object_key scope{};
  bool lists_backups = false; ///< For `troupe volume list`, which otherwise lists the volumes
};
struct backup_request {
  api::object_key scope{};
  bool only_due = false;
};
struct verify_request {
  api::object_key scope{};
  bool is_drill = false; ///< Restores the backups instead of reading their files
};
struct restore_request {
  api::object_key scope{};
  std::string node{}, backup{}, target_claim{};
  bool overwrites = false;
};
struct retire_request {
  std::string lineage{};
  bool force = false;
};
/// Names either one PVC or the node `from`.
struct move_request {
  api::object_key claim{};
  std::string from{}, to{};
  bool force = false, evicts = true;
  std::chrono::seconds timeout{}; ///< For each wait of the move
};

void decode(const api::json::object& document, empty_request& request);
void decode(const api::json::object& document, list_request& request);
void decode(const api::json::object& document, backup_request& request);
void decode(const api::json::object& document, verify_request& request);
void decode(const api::json::object& document, restore_request& request);
void decode(const api::json::object& document, retire_request& request);
void decode(const api::json::object& document, move_request& request);

/// A backup that a command has listed, created, verified, restored or deleted.
struct backup_item {
  backup_entry backup{};
  std::string location{};                    ///< Of the destination
  std::optional<std::int64_t> added_bytes{}; ///< By a new volume backup
  std::optional<bool> passed_drill{};
  std::optional<std::uint64_t> keys{}; ///< That the drill of a cluster backup has read
};
struct restored_item {
  api::object_key claim{};
  std::string node{};
  std::optional<backup_item> source{}; ///< Unset if the node still had the volume's directory
};
struct volume_item {
  api::object_key claim{};
  std::string volume{}, node{};
  std::int64_t capacity{};
  bool is_scheduled = false, is_moving = false;
  directory_size size{};
  std::optional<api::time_point> last_backup{};
};
struct protection_item {
  api::object_key claim{}; ///< Empty for the cluster
  std::optional<std::string> node{};
  protection_facts facts{};
  api::time_point now{};
};
struct destination_item {
  std::string location{};
};

/// The result of most commands. A part that fails does not stop the others.
struct command_report {
  std::vector<std::variant<backup_item, restored_item, volume_item, protection_item, destination_item>> items{};
  std::vector<std::string> errors{}, warnings{};
  /// Some commands also name the cluster's lineage, the host that responds, and its primary destination.
  std::optional<std::string> lineage{}, node{}, destination{};

  [[nodiscard]] std::vector<backup_item> backups() const;
};

/// Whether the directory of a local volume exists.
struct directory_item {
  std::string volume{}, node{};
  std::optional<api::object_key> claim{};
  directory_size size{};
};
struct move_item {
  api::object_key claim{};
  std::string volume{}, from{}, to{};
  error_or<> moved{};
};

[[nodiscard]] api::json::object encode_result(const command_report& report);
[[nodiscard]] api::json::object encode_result(const std::vector<directory_item>& items);
[[nodiscard]] api::json::object encode_result(const std::vector<move_item>& items);

} // namespace troupe::policies::cluster
