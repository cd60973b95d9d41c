#pragma once
#include "policies/text/error.hpp"
#include "policies/volumes/index_record.hpp"

/// Which data a restore of a volume uses, and the objects that it creates.
namespace troupe::policies::cluster {

/// Returns the backup of a PVC name with the `wanted` ID or time, or the default if that is empty. Without any backup,
/// the default has only the PVC.
[[nodiscard]] std::optional<backup_entry> choose_backup(backup_list index, const api::object_key& claim,
                                                        std::string_view wanted, const backup_lineage& lineage);

struct restore_target {
  api::object_key claim{};
  std::string volume{}, node{};
  bool is_copy = false; ///< The PVC gets another name.
  /// Whether its namespace or its StorageClass selects it for backups.
  bool inherits_selection = false;
};
/// Returns the PVC that `describe_claim` saved, without its binding and its owners, which would get it deleted. A copy
/// gets no labels or annotations that tie it to a workload.
[[nodiscard]] api::json::object restored_claim(const index_record& saved, const restore_target& target);

/// Whether the user named a node for one PVC, or as the replacement of a removed node for all its volumes.
enum class node_choice : std::uint8_t { for_one_claim, for_all_claims };
struct existing_data {
  bool is_reused = false; ///< Use the directory on the chosen node instead of the backup.
  std::string warning = {};
};
/// `holders` are the nodes that still have the directory of a volume that seems lost. A directory can be newer or older
/// than the backup, so it is an error unless the user has chosen its node for this PVC.
[[nodiscard]] error_or<existing_data> choose_existing_data(const backup_entry& backup,
                                                           const std::vector<std::string>& holders,
                                                           std::string_view chosen_node, node_choice choice);

/// Returns the warnings that follow from `saved`, the backup's file in the index.
[[nodiscard]] std::vector<std::string> backup_caveats(const backup_entry& backup, const index_record& saved,
                                                      const backup_list& index);

/// Returns why the `restored` backups may not be the intended ones.
[[nodiscard]] std::vector<std::string> restore_warnings(const backup_list& index, const backup_list& restored,
                                                        bool chosen_by_user, api::time_point now);

} // namespace troupe::policies::cluster
