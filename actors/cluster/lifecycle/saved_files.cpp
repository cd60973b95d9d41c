#include "actors/cluster/lifecycle/saved_files.hpp"
#include "policies/api/json.hpp"
#include "policies/framework/command_error.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

api::json::object noted_repairs(const saved_files& files) {
  const auto document = api::parse_or_null(files.content(recovery_file::unreported));
  return document.is_object() ? document.get_object() : api::json::object();
}

} // namespace

std::string saved_files::content(const std::string& name) const { return disk.load(directory / name).value_or(""); }

file_damage saved_files::damage(const std::string& name) const {
  if (!disk.exists(directory / name)) return {name, "is missing"};
  const auto loaded = disk.load(directory / name);
  if (!loaded) return {name, fmt::format("is unreadable ({})", loaded.error().message())};
  return {name, loaded->empty() ? "is empty" : "is damaged or outdated"};
}

void saved_files::set_aside(const std::string& name) const {
  constexpr int versions_max = 5;
  const auto remains = content(name);
  if (remains.empty()) return;
  for (int version = 1;; ++version) {
    const auto aside = fmt::format("{}.damaged-{}", name, version);
    if (content(aside) == remains) return;
    if (version == versions_max || !disk.exists(directory / aside))
      return unwrap(disk.save_private(directory / aside, remains));
  }
}

void saved_files::restore(const std::string& name, std::string_view intact) const {
  if (content(name) != intact) set_aside(name);
  const bool in_pki = name.starts_with("pki/");
  if (in_pki) unwrap(disk.create_directory(directory / "pki"));
  const bool is_public = name == "cluster.json" || (in_pki && !name.ends_with(".key"));
  unwrap(is_public ? disk.save_public(directory / name, intact) : disk.save_private(directory / name, intact));
}

void saved_files::note_repair(const file_damage& repaired) const {
  auto noted = noted_repairs(*this);
  noted[repaired.name] = repaired.cause;
  unwrap(disk.save_private(directory / recovery_file::unreported, api::json::serialize(noted)));
}

std::vector<file_damage> saved_files::take_noted_repairs() const {
  std::vector<file_damage> repairs;
  const auto noted = noted_repairs(*this);
  for (const auto& entry : noted)
    repairs.push_back({std::string(entry.key()), std::string(api::string_at(noted, {entry.key()}))});
  if (!repairs.empty()) unwrap(disk.remove(directory / recovery_file::unreported));
  return repairs;
}

std::shared_ptr<void> guarded_disk::guard(const path& data_dir) {
  const std::scoped_lock lock(mutex_);
  auto all = std::make_shared<entries>();
  const auto add = [&](const char* name, bool is_copy) {
    auto& added = (*all)[data_dir / name];
    added.name = name;
    if (!disk_->exists(data_dir / name)) return;
    const auto loaded = disk_->load(data_dir / name);
    if (loaded || !is_copy) added.content = unwrap(loaded);
  };
  for (const auto* name : {"cluster.json", "roster.json"})
    add(name, false);
  for (const auto* name : pki_files)
    add(name, false);
  for (const auto* name : recovery_file::all)
    add(name, true);
  const std::scoped_lock content_lock(content_mutex_);
  data_dir_ = data_dir;
  entries_ = all;
  ++revision_;
  return all;
}

void guarded_disk::release() {
  const std::scoped_lock lock(mutex_), content_lock(content_mutex_);
  entries_.reset();
}

bool guarded_disk::may_have_changed(const entries& all) {
  const auto is_unverified = [](const auto& each) { return each.second.content && !each.second.verified_at; };
  if (watch_.take_changes() || std::ranges::any_of(all, is_unverified)) return true;
  // The watch does not notice a mount that hides the whole directory.
  return disk_->stamp(all.begin()->first) != all.begin()->second.verified_at;
}

void guarded_disk::repair(bool scrub, const std::function<void(const file_damage&)>& repaired) {
  const std::scoped_lock lock(mutex_);
  const auto all = entries_.lock();
  if (!all || (!scrub && !may_have_changed(*all))) return;
  const saved_files files{data_dir_, *disk_};
  for (auto& [file, known] : *all) {
    if (!known.content) continue;
    if (disk_ == &net::certificates::local_disk()) watch_.add(file.string());
    const auto current = disk_->stamp(file);
    if (!scrub && current && current == known.verified_at) continue;
    const bool is_equal = files.content(known.name) == known.content;
    // An equal copy that another process has put in place is rewritten too, because it may not be synced.
    if (is_equal && (!known.verified_at || current == known.verified_at)) {
      known.verified_at = current;
      continue;
    }
    known.verified_at.reset();
    const auto found = files.damage(known.name);
    try {
      // This fails for cluster.json first if the whole directory is gone, so no keys are written to another disk.
      files.restore(known.name, known.content.value());
    } catch (const command_error& error) {
      throw command_error(
          file.string().append(" ").append(found.cause).append("; cannot repair it: ").append(error.what()));
    }
    if (!is_equal) repaired(found);
  }
}

std::uint64_t guarded_disk::revision() {
  const std::scoped_lock lock(content_mutex_);
  return revision_;
}

std::optional<std::string> guarded_disk::remembered(const path& file) {
  const std::scoped_lock lock(content_mutex_);
  const auto all = entries_.lock();
  return all && all->contains(file) ? all->at(file).content : std::nullopt;
}

error_or<> guarded_disk::remember(const path& file, std::optional<std::string_view> content, error_or<> written) {
  const std::scoped_lock lock(content_mutex_);
  if (const auto all = entries_.lock(); written && all && all->contains(file)) {
    all->at(file).content = content;
    all->at(file).verified_at.reset();
    ++revision_;
  }
  return written;
}

bool guarded_disk::exists(const path& file) { return remembered(file) || disk_->exists(file); }

error_or<std::string> guarded_disk::load(const path& file) {
  if (auto content = remembered(file)) return std::move(*content);
  return disk_->load(file);
}

error_or<> guarded_disk::save_private(const path& file, std::string_view content) {
  const std::scoped_lock lock(mutex_);
  return remember(file, content, disk_->save_private(file, content));
}

error_or<> guarded_disk::save_public(const path& file, std::string_view content) {
  const std::scoped_lock lock(mutex_);
  return remember(file, content, disk_->save_public(file, content));
}

error_or<> guarded_disk::save_all(const std::vector<new_file>& files) {
  const std::scoped_lock lock(mutex_);
  auto saved = disk_->save_all(files);
  for (const auto& each : files)
    saved = remember(each.path, each.content, saved);
  return saved;
}

error_or<> guarded_disk::remove(const path& file) {
  const std::scoped_lock lock(mutex_);
  return remember(file, std::nullopt, disk_->remove(file));
}

} // namespace troupe::actors::cluster
