#include "policies/volumes/volume_restore.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

bool is_binding_annotation(std::string_view key) {
  return key.starts_with("pv.kubernetes.io/") || key.ends_with(".kubernetes.io/storage-provisioner");
}

/// Adds the other backups of the same PVC name that the user may have expected.
void add_alternatives(std::vector<std::string>& warnings, const backup_list& index, const backup_entry& backup) {
  std::map<std::string, const backup_entry*> alternatives;
  for (const auto& other : index) {
    if (other.claim != backup.claim) continue;
    if (other.source != backup.source)
      alternatives["another PVC was also named"] = &other;
    else if (backup.bytes == 0 && other.bytes > 0)
      alternatives["this backup is empty, but another one has data of"] = &other;
    else if (other.sequence > backup.sequence && other.is_damaged())
      alternatives["there is a newer but damaged backup of"] = &other;
    else if (other.sequence > backup.sequence)
      alternatives[fmt::format("lineage {} has a newer backup of", other.lineage)] = &other;
  }
  for (const auto& [reason, other] : alternatives)
    warnings.push_back(fmt::format("{} {}; to get that backup, of {}, restore with --backup {}", reason,
                                   backup.claim.text(), api::format_time(other->taken), other->id));
}

} // namespace

std::optional<backup_entry> choose_backup(backup_list index, const api::object_key& claim, std::string_view wanted,
                                          const backup_lineage& lineage) {
  std::erase_if(index, [&](const backup_entry& each) {
    return each.claim != claim || (!wanted.empty() && wanted != each.id && wanted != api::format_time(each.taken));
  });
  if (wanted.empty()) return default_backup_by_name(index, lineage).value_or(backup_entry{claim});
  if (index.empty()) return std::nullopt;
  return default_backup(index, lineage).value_or(index.back());
}

api::json::object restored_claim(const index_record& saved, const restore_target& target) {
  api::json::object body{{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}};
  body["spec"] = saved.spec;
  if (!target.is_copy) {
    api::set_at(body, {"metadata", "labels"}, saved.labels);
    auto& annotations = api::ensure_object(body, {"metadata", "annotations"});
    for (const auto& each : saved.annotations)
      if (!is_binding_annotation(each.key())) annotations[each.key()] = each.value();
    if (auto* node = annotations.if_contains("volume.kubernetes.io/selected-node")) *node = target.node;
  }
  const corev1::persistent_volume_claim_editor claim(body);
  claim.metadata().set_namespace(target.claim.ns).set_name(target.claim.name);
  std::string_view selected = saved.selection;
  // A recreated namespace has lost the annotation that selected the volume.
  if (saved.is_scheduled && !target.inherits_selection) selected = "true";
  if (!selected.empty()) claim.metadata().set_in_annotations("troupe.dev/backup", selected);
  claim.spec().set_volume_name(target.volume);
  return body;
}

error_or<existing_data> choose_existing_data(const backup_entry& backup, const std::vector<std::string>& holders,
                                             std::string_view chosen_node, node_choice choice) {
  if (holders.empty()) return existing_data{};
  if (std::ranges::count(holders, chosen_node) > 0) {
    if (backup.id.empty()) return existing_data{true};
    // A node that was once replaced, or an unfinished restore, leaves a stale directory.
    const auto doubt = fmt::format("the directory of {} on node {} may be older or newer than the backup of {}",
                                   backup.claim.text(), chosen_node, api::format_time(backup.taken));
    const auto command =
        fmt::format("troupe backup restore {} -n {} --node {}", backup.claim.name, backup.claim.ns, chosen_node);
    if (choice == node_choice::for_all_claims)
      return failure(fmt::format("{}; to replace it with the backup, run '{} --overwrite'; to use the directory, "
                                 "omit --overwrite",
                                 doubt, command));
    return existing_data{true, fmt::format("{}; to use the backup, stop its pods, and run '{} --backup {} --overwrite'",
                                           doubt, command, backup.id)};
  }
  auto message = fmt::format("its directory still exists on node {}; to use that data, run 'troupe backup restore {} "
                             "-n {} --node {}'",
                             text::join(holders, " and "), backup.claim.name, backup.claim.ns, holders.front());
  if (!backup.id.empty())
    message += fmt::format(
        "; to use the backup of {}, which may be older or newer, run 'troupe backup restore {} -n {} --backup {}{}",
        api::format_time(backup.taken), backup.claim.name, backup.claim.ns, backup.id,
        chosen_node.empty() ? "', and add --node NODE if the volume's node was removed"
                            : fmt::format(" --node {}'", chosen_node));
  return tl::unexpected(std::move(message));
}

std::vector<std::string> backup_caveats(const backup_entry& backup, const index_record& saved,
                                        const backup_list& index) {
  std::vector<std::string> warnings;
  if (!saved.caveat.empty())
    warnings.push_back(fmt::format("in this backup of {}, {}", backup.claim.text(), saved.caveat));
  for (const auto& name : saved.group)
    if (std::ranges::none_of(index,
                             [&](const auto& each) { return each.claim.name == name && each.taken == backup.taken; }))
      warnings.push_back(fmt::format("{} was saved together with {}, whose matching backup no longer exists",
                                     backup.claim.text(), name));
  return warnings;
}

std::vector<std::string> restore_warnings(const backup_list& index, const backup_list& restored, bool chosen_by_user,
                                          api::time_point now) {
  std::vector<std::string> warnings;
  for (const auto& backup : restored) {
    for (const auto& other : index)
      if (other.taken == backup.taken && other.claim.ns == backup.claim.ns &&
          std::ranges::count(restored, other.id, &backup_entry::id) == 0)
        warnings.push_back(
            fmt::format("{} was saved together with {}; if they must match, restore that PVC with --backup {}",
                        backup.claim.text(), other.claim.name, other.id));
    if (chosen_by_user) continue;
    add_alternatives(warnings, index, backup);
    if (is_from_the_future(backup.taken, now))
      warnings.push_back(fmt::format("the backup of {} is dated in the future, so its age is unknown; see 'troupe "
                                     "backup list' for the others",
                                     backup.claim.text()));
  }
  return warnings;
}

} // namespace troupe::policies::cluster
