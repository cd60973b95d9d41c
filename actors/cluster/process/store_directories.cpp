#include "actors/cluster/process/store_directories.hpp"
#include "net/owned/directory.hpp"
#include "policies/framework/command_error.hpp"
#include "storage/engine/directory.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <ctime>
#include <fcntl.h>
#include <fmt/chrono.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace {

namespace fs = std::filesystem;

/// Leaves out lost+found, which belongs to the file system.
std::vector<fs::path> replica_entries(const fs::path& directory) {
  std::vector<fs::path> names;
  for (const auto& entry : fs::directory_iterator(directory))
    if (entry.path().filename() != "lost+found") names.push_back(entry.path().filename());
  return names;
}

void copy_durably(const fs::path& from, const fs::path& to) {
  if (fs::is_directory(from)) {
    fs::create_directory(to, from);
    for (const auto& name : replica_entries(from))
      copy_durably(from / name, to / name);
  } else {
    fs::copy_file(from, to);
  }
  unwrap(storage::files::sync(to));
}

/// A node does not start with a replica that lacks a valid FORMAT file. That file is copied last and deleted first,
/// so after a crash at least one directory is complete, and an incomplete one is never used.
void move_replica_content(const fs::path& from, const fs::path& to) {
  fs::create_directory(to, from);
  const auto names = replica_entries(from);
  for (const auto& name : names)
    if (name != "FORMAT" && name != "reserve") copy_durably(from / name, to / name);
  unwrap(storage::engine::sync_directory(to));
  if (fs::exists(from / "FORMAT")) copy_durably(from / "FORMAT", to / "FORMAT");
  for (const auto& directory : {to, to.parent_path()})
    unwrap(storage::engine::sync_directory(directory));
  const net::owned::directory source(from);
  unwrap(source.remove("FORMAT"));
  unwrap(storage::engine::sync_directory(from));
  for (const auto& name : names)
    unwrap(source.remove(name.string()));
}

void move_replica(const fs::path& from, const fs::path& to) try {
  unwrap(storage::files::create_directories(to.parent_path(), 0700, storage::files::durability::power_failure));
  // An existing target is empty, and may be a mount point or a link to another disk.
  if (fs::exists(to)) return move_replica_content(from, to);
  const auto moved = storage::files::move(from, to, storage::files::durability::power_failure);
  if (!moved && (moved.error().number == EBUSY || moved.error().number == EXDEV)) return move_replica_content(from, to);
  unwrap(moved);
} catch (const std::runtime_error& error) {
  throw command_error(fmt::format("cannot move {} to {}: {}", from.string(), to.string(), error.what()));
}

bool is_unused_directory(const fs::path& path) try {
  return fs::is_directory(path) && replica_entries(path).empty();
} catch (const fs::filesystem_error& error) {
  throw command_error(fmt::format("cannot read {}: {}", path.string(), error.code().message()));
}

} // namespace

std::vector<std::filesystem::path> stores_in(const std::filesystem::path& data_dir) {
  std::vector<std::filesystem::path> out;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(data_dir, error)) {
    const auto name = entry.path().filename().string();
    if ((name == "store" || name.starts_with("store-")) && !is_unused_directory(entry.path()))
      out.push_back(entry.path());
  }
  if (error && error != std::errc::no_such_file_or_directory && error != std::errc::not_a_directory)
    throw command_error(fmt::format("cannot read {}: {}", data_dir.string(), error.message()));
  std::sort(out.rbegin(), out.rend()); // Without "store" there is no cluster, so an interrupted move is harmless.
  return out;
}

void move_stores(const std::filesystem::path& from, const std::filesystem::path& to) {
  for (const auto& each : stores_in(from))
    move_replica(each, to / each.filename());
}

std::string set_stores_aside(const std::filesystem::path& data_dir, std::int64_t now_seconds) {
  if (stores_in(data_dir).empty()) return {};
  const auto name = fmt::format("replaced-{:%Y%m%dT%H%M%SZ}", fmt::gmtime(static_cast<std::time_t>(now_seconds)));
  auto aside = data_dir / name;
  for (int attempt = 2; !stores_in(aside).empty(); ++attempt)
    aside = data_dir / fmt::format("{}-{}", name, attempt);
  move_stores(data_dir, aside);
  return aside.string();
}

void set_released_stores_aside(const std::filesystem::path& data_dir) {
  if (const auto aside = set_stores_aside(data_dir, std::time(nullptr)); !aside.empty())
    spdlog::info("troupe: store_set_aside path={}", aside);
}

} // namespace troupe::actors::cluster
