#include "policies/volumes/volume_backup.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/api/storage/pod_claim.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

std::string_view backup_choice_of(const api::object_ptr& object) {
  return object ? volumes::annotation(*object, "troupe.dev/backup") : std::string_view();
}

} // namespace

volume_selection select_volumes(const storage_objects& objects) {
  volume_selection out;
  for (const auto& claim : objects.claims) {
    const std::string name(corev1::persistent_volume_claim(*claim).spec().volume_name());
    const auto volume = objects.volumes.find({"", name});
    if (!volume || !volumes::belongs_to(*volume, *claim)) continue;
    const bool is_ephemeral = metav1::owner_reference(claim->controller_owner()).kind() == "Pod";
    auto choice = backup_choice_of(claim);
    if (choice.empty() && is_ephemeral) choice = "false";
    if (choice.empty()) choice = backup_choice_of(objects.namespaces.find({"", std::string(claim->ns())}));
    const auto type = objects.classes.find({"", std::string(volumes::class_of(*claim))});
    if (choice.empty()) choice = backup_choice_of(type);
    if (type && volumes::is_outside_class_directory(*volume, *type))
      out.warnings.push_back(claim->key().text() +
                             ": the volume is not in the directory of its StorageClass; to get it "
                             "there, restore a backup into a new PVC");
    const bool selected = choice == "true", excluded = choice == "false";
    if (!choice.empty() && !selected && !excluded)
      out.errors.push_back(claim->key().text() + R"(: the annotation troupe.dev/backup must be "true" or "false")");
    (volumes::is_local(*volume) ? out.claims : out.unsupported).push_back({claim, volume, selected, excluded});
    if (selected && !volumes::is_local(*volume))
      out.errors.push_back(claim->key().text() + ": only volumes of local.troupe.dev can be backed up; annotate the "
                                                 "PVC with troupe.dev/backup=false");
  }
  return out;
}

std::vector<std::string> volume_selection::left_out() const {
  std::vector<std::string> names;
  for (const auto& each : claims)
    if (!each.selected && !each.excluded) names.push_back(each.claim->key().text());
  for (const auto& each : unsupported)
    if (!each.excluded) names.push_back(each.claim->key().text());
  return names;
}

bool must_have_directory(const api::object& volume) {
  const corev1::persistent_volume view(volume);
  if (!volumes::is_local(volume) || volumes::is_moving(view)) return false;
  return view.status().phase() == "Bound" ||
         (!volume.deleting() && view.spec().persistent_volume_reclaim_policy() == "Retain");
}

std::vector<local_claim> consistency_group(const local_claim& first, std::vector<local_claim> candidates,
                                           const api::object_table& pods) {
  std::erase_if(candidates, [&](const local_claim& each) {
    return each.claim == first.claim || volumes::node_of(*each.volume) != volumes::node_of(*first.volume);
  });
  std::vector<local_claim> group{first};
  for (std::size_t i = 0; i < group.size(); ++i)
    for (const auto& pod : pods) {
      if (!volumes::volume_for_claim(*pod, group[i].claim->ns(), group[i].claim->name())) continue;
      const auto is_mounted = [&](const local_claim& each) {
        return static_cast<bool>(volumes::volume_for_claim(*pod, each.claim->ns(), each.claim->name()));
      };
      std::ranges::copy_if(candidates, std::back_inserter(group), is_mounted);
      std::erase_if(candidates, is_mounted);
    }
  return group;
}

job_target job_target_of(const api::object& volume) {
  const auto claim = corev1::persistent_volume(volume).spec().claim_ref();
  return {.ns = std::string(claim.ns()),
          .claim = std::string(claim.name()),
          .volume = std::string(volume.name()),
          .handle = std::string(volumes::handle_of(volume)),
          .capacity = volumes::capacity_of(volume).value()};
}

error_or<> check_ready_for_backup(const api::object& planned, const api::object_ptr& current) {
  if (!current || volumes::node_of(*current) != volumes::node_of(planned))
    return failure("the volume was moved or deleted while the backup waited; try again");
  const auto move = volumes::move_of(*current);
  if (move && move->phase != volumes::volume_move::stage::deleting)
    return failure("the volume is moving; try again afterwards");
  return {};
}

std::string index_file(const backup_entry& backup) {
  return fmt::format("index/{}/{}_{}_{}_{}{}.json", backup.claim.text(), backup.taken.time_since_epoch().count(),
                     backup.source, backup.id, backup.bytes, backup.name_suffix());
}

std::optional<backup_entry> parse_index_file(std::string_view file) {
  const auto folders = text::split(file, '/');
  if (folders.size() != 4 || folders[2].empty()) return std::nullopt;
  auto fields = folders[3].substr(0, folders[3].rfind('.'));
  backup_entry backup{{std::string(folders[1]), std::string(folders[2])}};
  backup.taken += api::duration(text::leading_number<std::int64_t>(text::take_until(fields, '_')));
  backup.source = text::take_until(fields, '_');
  backup.id = text::take_until(fields, '_');
  backup.bytes = text::leading_number<std::int64_t>(text::take_until(fields, '_'));
  backup.read_name_suffix(fields);
  // These become the names of directories.
  for (const auto& part : {backup.claim.ns, backup.claim.name, backup.source})
    if (part.empty() || part.starts_with('.')) return std::nullopt;
  const bool is_snapshot_id = backup.id.size() == 8 && std::ranges::all_of(backup.id, text::is_hex);
  if (!is_snapshot_id || backup.taken < api::time_point() || index_file(backup) != file) return std::nullopt;
  return backup;
}

std::string repository_folder(const backup_entry& backup) {
  return fmt::format("repositories/{}/{}{}/", backup.claim.text(), backup.source, lineage_suffix(backup.lineage));
}

std::string check_file(const backup_entry& backup, std::string_view verifier) {
  return fmt::format("checks/{}/{}{}{}.json", backup.claim.text(), backup.source, lineage_suffix(backup.lineage),
                     verifier == backup.lineage ? "" : fmt::format(".by-{}", verifier));
}

bool was_deleted_since(const api::object& before, const api::object_ptr& current) {
  return !current || current->uid() != before.uid() || (current->deleting() && !before.deleting());
}

api::duration volume_transfer_timeout(std::uint64_t transferred_bytes) {
  // A node can read a large, unchanged volume for hours without sending data. A link that needs more than a minute for
  // 1 MiB already fails the timeout of a single request.
  const std::chrono::minutes extension(static_cast<std::int64_t>(transferred_bytes >> 20));
  return std::min<std::chrono::minutes>(std::chrono::hours(24) + extension, std::chrono::days(30));
}

} // namespace troupe::policies::cluster
