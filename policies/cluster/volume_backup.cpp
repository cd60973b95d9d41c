#include "policies/cluster/volume_backup.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/api/storage/pod_claim.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

std::string_view backup_choice_of(const api::object_ptr& object) {
  return object ? volumes::annotation(*object, "troupe.dev/backup") : std::string_view();
}

bool is_hex_id(std::string_view id, std::size_t size) {
  return id.size() == size && std::ranges::all_of(id, text::is_hex);
}

bool read_byte_range(std::string_view range, repository_access& access) {
  if (range.empty()) return true;
  if (text::take_until(range, '=') != "bytes") return false;
  const auto first = text::parse_integer<std::uint32_t>(text::take_until(range, '-'));
  const auto last = text::parse_integer<std::uint32_t>(range);
  if (!first || (!range.empty() && last < first)) return false;
  access.offset = *first;
  if (last) access.length = *last - access.offset + 1;
  return true;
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
    if (volumes::is_local(*volume))
      out.claims.push_back({claim, volume, selected, excluded});
    else if (selected)
      out.errors.push_back(claim->key().text() + ": only volumes of local.troupe.dev can be backed up; annotate the "
                                                 "PVC with troupe.dev/backup=false");
  }
  return out;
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

std::string volume_backup::file() const {
  return fmt::format("index/{}/{}/{}_{}_{}_{}.json", claim.ns, claim.name, taken.time_since_epoch().count(), uid,
                     snapshot, bytes);
}

std::optional<volume_backup> volume_backup::parse(std::string_view file) {
  const auto folders = text::split(file, '/');
  const auto fields = text::split(folders.back(), '_');
  if (folders.size() != 4 || fields.size() != 4 || !is_hex_id(fields[2], 8)) return std::nullopt;
  volume_backup backup{{std::string(folders[1]), std::string(folders[2])},
                       api::time_point(api::duration(text::leading_number<std::int64_t>(fields[0]))),
                       std::string(fields[1]),
                       std::string(fields[2]),
                       text::leading_number<std::int64_t>(fields[3])};
  if (backup.file() != file) return std::nullopt;
  return backup;
}

std::string repository_folder(const api::object_key& claim, std::string_view uid) {
  return fmt::format("repositories/{}/{}/{}/", claim.ns, claim.name, uid);
}

std::vector<volume_backup> backups_of(std::vector<volume_backup> all, std::string_view uid, api::time_point now) {
  std::erase_if(all, [&](const volume_backup& each) { return each.uid != uid || each.taken > now; });
  std::ranges::sort(all, {}, &volume_backup::taken);
  return all;
}

std::vector<std::string> restore_warnings(const std::vector<volume_backup>& index,
                                          const std::vector<volume_backup>& restored, bool chosen_by_user) {
  std::vector<std::string> warnings;
  for (const auto& backup : restored) {
    const volume_backup* same_name = nullptr;
    for (const auto& other : index) {
      if (other.claim == backup.claim && other.uid != backup.uid) same_name = &other;
      if (other.taken == backup.taken && other.claim.ns == backup.claim.ns &&
          std::ranges::count(restored, other.file(), &volume_backup::file) == 0)
        warnings.push_back(
            fmt::format("{} was saved together with {}; if they must match, restore that PVC with --backup {}",
                        backup.claim.text(), other.claim.name, other.snapshot));
    }
    if (same_name && !chosen_by_user)
      warnings.push_back(fmt::format("another PVC was also named {}; to get its last backup, of {}, restore with "
                                     "--backup {}",
                                     backup.claim.text(), api::format_time(same_name->taken), same_name->snapshot));
  }
  return warnings;
}

void volume_backup_queue::set_due(const std::vector<std::string>& nodes) {
  std::erase_if(waiting_, [&](const std::string& each) { return std::ranges::count(nodes, each) == 0; });
  for (const auto& name : nodes)
    if (!running_.contains(name) && std::ranges::count(waiting_, name) == 0) waiting_.push_back(name);
}

std::optional<std::string> volume_backup_queue::start_next(api::duration now) {
  // Each running backup needs a thread, and memory for one file of its repository.
  constexpr std::size_t running_nodes_max = 8;
  constexpr std::chrono::minutes next_node_delay{1};
  if (waiting_.empty() || running_.size() >= running_nodes_max) return std::nullopt;
  for (const auto& each : running_)
    if (now - each.second < next_node_delay) return std::nullopt;
  auto name = std::move(waiting_.front());
  waiting_.erase(waiting_.begin());
  running_[name] = now;
  return name;
}

api::duration volume_transfer_timeout(std::uint64_t transferred_bytes) {
  // A node can read a large, unchanged volume for hours without sending data. A link that needs more than a minute for
  // 1 MiB already fails the timeout of a single request.
  const std::chrono::minutes extension(static_cast<std::int64_t>(transferred_bytes >> 20));
  return std::min<std::chrono::minutes>(std::chrono::hours(24) + extension, std::chrono::days(30));
}

std::optional<repository_access> parse_repository_access(std::string_view method, std::string_view path,
                                                         std::string_view range) {
  using action = repository_access::action;
  constexpr std::array<std::string_view, 5> types{"data", "index", "keys", "locks", "snapshots"};
  const auto number = text::parse_integer<std::size_t>(text::take_until(path, '/'));
  if (!number) return std::nullopt;
  repository_access access{.repository = *number, .file = std::string(path)};
  if (method == "POST" && path.empty()) return access;
  const auto type = text::take_until(path, '/');
  if (access.file != "config") {
    if (std::ranges::find(types, type) == types.end()) return std::nullopt;
    if (method == "GET" && path.empty()) return repository_access{action::list, *number, fmt::format("{}/", type)};
    if (!is_hex_id(path, 64)) return std::nullopt;
    access.sha256 = path;
    if (type == "data") access.file = fmt::format("data/{}/{}", path.substr(0, 2), path);
  }
  if ((method == "GET" || method == "HEAD") && read_byte_range(range, access))
    access.verb = action::read;
  else if (method == "POST")
    access.verb = action::write;
  else if (method == "DELETE" && (type == "data" || type == "index" || type == "locks"))
    access.verb = action::remove;
  else
    return std::nullopt;
  return access;
}

bool job_may_access(std::string_view kind, const repository_access& access) {
  using action = repository_access::action;
  if (access.verb == action::read || access.verb == action::list) return true;
  if (kind == "restore") return false;
  // restic can rebuild its index from the data.
  return access.verb != action::remove || kind == "prune" || access.file.starts_with("locks/") ||
         access.file.starts_with("index/");
}

} // namespace troupe::policies::cluster
