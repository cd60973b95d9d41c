#include "actors/diagnostics/simulation/memory_disk.hpp"
#include <set>
#include <utility>

namespace troupe::actors::simulation {

namespace {

net::certificates::failure file_error(std::string message) {
  return net::certificates::failure(net::certificates::error{net::certificates::errc::file, std::move(message)});
}

} // namespace

bool memory_disk::exists(const path& file) { return files_.contains(file.native()) || !list(file).value().empty(); }

net::certificates::result<std::string> memory_disk::load(const path& file) {
  const auto found = files_.find(file.native());
  if (found == files_.end()) return file_error("open " + file.string() + ": No such file or directory");
  return found->second.content;
}

std::optional<std::int64_t> memory_disk::stamp(const path& file) {
  const auto found = files_.find(file.native());
  return found == files_.end() ? std::nullopt : std::optional(found->second.stamp);
}

net::certificates::result<std::vector<std::string>> memory_disk::list(const path& directory) {
  const auto prefix = directory.native() + "/";
  std::set<std::string> names;
  for (auto at = files_.lower_bound(prefix); at != files_.end() && at->first.starts_with(prefix); ++at)
    names.insert(at->first.substr(prefix.size(), at->first.find('/', prefix.size()) - prefix.size()));
  return std::vector<std::string>(names.begin(), names.end());
}

memory_disk::outcome memory_disk::begin_change(const path& file) {
  if (!changes_left_) return {};
  if (*changes_left_ > 0) {
    --*changes_left_;
    return {};
  }
  if (const auto failed = std::exchange(power_failed_, nullptr)) failed();
  return file_error("write " + file.string() + ": the power has failed");
}

memory_disk::outcome memory_disk::save_private(const path& file, std::string_view content) {
  return begin_change(file).map([&] {
    auto& saved = files_[file.native()];
    if (saved.content != content) saved.previous = std::exchange(saved.content, content);
    saved.stamp = ++changes_;
  });
}

memory_disk::outcome memory_disk::remove(const path& file) {
  if (!exists(file)) return {};
  return begin_change(file).map([&] {
    std::erase_if(files_, [&](const auto& each) { return (each.first + "/").starts_with(file.native() + "/"); });
  });
}

void memory_disk::fail_power_after(std::uint64_t count, std::function<void()> failed) {
  changes_left_ = count;
  power_failed_ = std::move(failed);
}

void memory_disk::damage(const path& file, file_fault kind, policies::chaos::chance& random) {
  auto& saved = files_.at(file.native());
  saved.stamp = ++changes_;
  const auto position = random.below(saved.content.size());
  if (kind == file_fault::emptied) saved.content.clear();
  if (kind == file_fault::truncated) saved.content.resize(position);
  if (kind == file_fault::corrupted && !saved.content.empty()) saved.content[position] ^= 1;
  if (kind == file_fault::outdated && !saved.previous.empty()) saved.content = saved.previous;
  if (kind == file_fault::deleted) files_.erase(file.native());
}

} // namespace troupe::actors::simulation
