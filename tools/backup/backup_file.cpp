#include "tools/backup/backup_file.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/text/strings.hpp"
#include "tools/troupe/master.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::tools::backup {

error_or<storage::backup::summary> verify(const std::string& path,
                                          const std::function<void(const storage::backup::entry&)>& look) {
  auto source = read_from(path);
  if (!source) return tl::unexpected(source.error());
  storage::backup::reader from(std::move(*source));
  auto failed = [&](const storage::backup::error& e) { return failure(fmt::format("{}: {}", path, e.text())); };
  if (auto head = from.open(); !head) return failed(head.error());
  key_progress line("checked");
  for (;;) {
    auto e = from.next();
    if (!e) return failed(e.error());
    if (!*e) return from.found();
    line.one_more();
    if (look) look(e->value());
  }
}

namespace {

/// The key is the cluster's short ID and the lineage.
using file_histories = std::map<std::pair<std::string, std::string>, policies::cluster::backup_list>;

file_histories group_backup_files(const std::vector<std::string>& names) {
  file_histories out;
  for (const auto& name : names) {
    const auto parts = text::split(name, '-');
    if (parts.size() < 2) continue;
    if (const auto entry = policies::cluster::backup_names(parts[1]).parse(name))
      out[{std::string(parts[1]), entry->lineage}].push_back(*entry);
  }
  for (auto& each : out)
    policies::cluster::sort_backups(each.second);
  return out;
}

std::string newest_files_table(const file_histories& histories) {
  std::vector<std::vector<std::string>> rows{{"CLUSTER", "LINEAGE", "NODE", "TIME", "NEWEST-FILE"}};
  for (const auto& [owner, history] : histories) {
    const auto& newest = history.back();
    rows.push_back({owner.first, newest.lineage, newest.source, api::format_time(newest.taken), newest.id});
  }
  return policies::inspection::rendered(rows);
}

} // namespace

error_or<std::string> choose_backup_file(const std::vector<std::string>& names, std::string_view lineage,
                                         const std::function<bool(const std::string&)>& is_intact) {
  const auto all = group_backup_files(names);
  if (all.empty())
    return failure("the directory has no cluster backups with standard names. Check that it is mounted, "
                   "or name a file with --from");
  auto selected = all;
  if (!lineage.empty()) std::erase_if(selected, [&](const auto& each) { return each.first.second != lineage; });
  if (selected.empty())
    return failure(fmt::format("the directory has no backups of lineage {}:\n{}Select one of these lineages.", lineage,
                               newest_files_table(all)));
  if (selected.size() > 1)
    return failure(fmt::format("the directory has backups of several clusters or lineages:\n{}"
                               "Name a file with --from{}.",
                               newest_files_table(selected), lineage.empty() ? ", or add --lineage" : ""));
  const auto& history = selected.begin()->second;
  const auto found =
      std::find_if(history.rbegin(), history.rend(), [&](const auto& each) { return is_intact(each.id); });
  if (found == history.rend())
    return failure("no backup passed verification. Use a copy from another host or from the bucket");
  return found->id;
}

} // namespace troupe::tools::backup
