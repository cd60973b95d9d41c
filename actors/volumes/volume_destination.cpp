#include "actors/volumes/volume_destination.hpp"
#include "actors/volumes/volume_repository.hpp"
#include "net/owned/directory.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/text/digest.hpp"
#include "policies/volumes/volume_backup.hpp"
#include <fmt/format.h>

namespace troupe::actors::backup {

backup_list volume_destination::index(const api::object_key& scope, std::vector<std::string>* warnings) const {
  std::string folder = "index";
  for (const auto& part : {scope.ns, scope.name})
    if (!part.empty()) folder.append("/").append(part);
  if (!net::owned::is_strictly_below(folder)) throw command_error(scope.text() + " is not a valid name");
  backup_list backups;
  constexpr std::size_t warnings_max = 20;
  for (const auto& file : store->list(folder + "/")) {
    if (auto backup = policies::cluster::parse_index_file(file.first))
      backups.push_back(std::move(*backup));
    else if (warnings && warnings->size() < warnings_max && !file.first.ends_with('/'))
      warnings->emplace_back(
          fmt::format("ignored {:?}, which is not the name of a backup", store->location() + file.first));
  }
  policies::cluster::sort_backups(backups);
  return backups;
}

backup_list volume_destination::repositories(const api::object_key& scope, std::vector<std::string>* warnings) const {
  auto backups = index(scope, warnings);
  std::ranges::reverse(backups);
  std::set<std::string> seen;
  std::erase_if(backups, [&](const auto& each) { return !seen.insert(repository_folder(each)).second; });
  return backups;
}

backup_list volume_destination::list(const api::object_key& scope, std::vector<std::string>* warnings) const {
  backup_list backups;
  for (const auto& each : repositories(scope, warnings)) {
    try {
      std::ranges::copy(volume_repository(*this, each).backups(), std::back_inserter(backups));
    } catch (const std::runtime_error& error) {
      // Its backups are listed as unverified, and the other volumes can still be restored.
      if (!warnings) throw;
      warnings->emplace_back(fmt::format("{}: {}", each.claim.text(), error.what()));
      std::ranges::copy(backups_of(index(each.claim), each.lineage, each.source), std::back_inserter(backups));
    }
  }
  policies::cluster::sort_backups(backups);
  return backups;
}

std::optional<index_record> volume_destination::record_of(const backup_entry& backup) const {
  return index_record::decode(store->read(index_file(backup), 0, 0).value_or(""));
}

std::string volume_destination::key_hash() const { return key.empty() ? "" : text::sha256_hex(key).substr(0, 16); }

void volume_destination::require_key() const {
  if (key.empty())
    throw command_error("the Secret kube-system/troupe-volume-backup-key is missing, but the existing volume backups "
                        "need its key; recreate it from your copy, or restore the last cluster backup that has it");
}

void volume_destination::remove_repository(const backup_entry& backup) const {
  invariant(backup.lineage != lineage.id, "a cluster never deletes a repository of its own lineage");
  // The index is last, so that a second attempt finds what an interrupted one has left.
  // The data is first, because its owner cannot recreate a repository that has data but no config.
  for (const auto* part : {"data/", ""})
    for (const auto& file : store->list(repository_folder(backup) + part))
      store->remove(file.first);
  store->remove(check_file(backup, backup.lineage));
  store->remove(check_file(backup, lineage.id));
  for (const auto& each : backups_of(index(backup.claim), backup.lineage, backup.source))
    store->remove(index_file(each));
}

} // namespace troupe::actors::backup
