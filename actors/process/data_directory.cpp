#include "actors/process/data_directory.hpp"
#include "actors/cluster/lifecycle/restored_revision.hpp"
#include "actors/cluster/lifecycle/saved_files.hpp"
#include "actors/kubelet/offline/state_disk.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "actors/process/store_drill.hpp"
#include "net/certificates/files.hpp"
#include "net/owned/directory.hpp"
#include <algorithm>
#include <array>
#include <filesystem>
#include <fmt/format.h>
#include <functional>
#include <limits>
#include <set>
#include <string_view>
#include <sys/stat.h>

namespace troupe::actors::cluster {

namespace {

namespace fs = std::filesystem;

/// A mount point is emptied and stays.
error_or<> delete_data_path(const fs::path& path) {
  std::error_code ignored;
  const auto deleted = fs::is_directory(path, ignored)
                           ? net::owned::directory(path).remove_self()
                           : net::owned::directory(path.parent_path()).remove(path.filename().string());
  if (deleted) return {};
  return failure(fmt::format("cannot delete {}", path.string()), deleted.error());
}

error_or<> delete_data_entries(const fs::path& directory, const std::function<bool(const std::string&)>& selected) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(directory, error))
    if (selected(entry.path().filename().string()))
      if (auto deleted = delete_data_path(entry.path()); !deleted) return deleted;
  if (error) return failure(fmt::format("cannot read {}: {}", directory.string(), error.message()));
  return {};
}

bool is_membership_state(const std::string& name) {
  constexpr std::string_view names[] = {
      "store", "pki",        "roster.json",     "roster.json.history", "roster.json.revision", "removed.json",
      "clock", "restoring",  "memory-pressure", "stored-settings",     "stored-settings.json", "pods",
      "logs",  "kubeconfig", "kubeconfig.path", start_command_file,    drill_directory_name,   initializing_marker};
  const bool has_suffixes = name.starts_with("store-") || name.starts_with("recovery-") ||
                            name.find(".damaged-") != std::string::npos ||
                            name.starts_with(kubelet::offline_state_file);
  return (has_suffixes && is_troupe_entry(name)) || std::ranges::find(names, name) != std::end(names);
}

constexpr mode_t others = S_IRWXO, group_writes = S_IWGRP;
/// `troupe status` of another user reads the first. Keys beside the certificates are closed one by one.
constexpr std::array<std::string_view, 2> open_names{"cluster.json", "pki"};

error_or<> close_to_others(const fs::path& path) {
  const auto file = net::owned::directory(path.parent_path()).open(path.filename().string());
  if (!file) return {}; // It was removed meanwhile.
  const auto mode = file->status().st_mode & 07777;
  if ((mode & (others | group_writes)) == 0) return {};
  if (auto done = file->set_mode(mode & ~(others | group_writes)); !done)
    return failure(fmt::format("cannot restrict the permissions of {}", path.string()), done.error());
  return {};
}

} // namespace

bool is_troupe_entry(const std::string& name) {
  constexpr std::string_view directories[] = {"certs.d",     "device-plugins",
                                              "dra",         "images",
                                              "layers",      "logs",
                                              "pki",         scheduled_backups_name,
                                              "plugins",     "plugins_registry",
                                              "pods",        "restoring",
                                              "seccomp",     "store",
                                              "volumes",     "pod-resources",
                                              "pods-api",    drill_directory_name,
                                              "backup-cache"};
  constexpr std::string_view files[] = {"cluster.json",
                                        "config.json",
                                        "image-access.json",
                                        "image-imports.json",
                                        "manifest-objects.json",
                                        "kubeconfig",
                                        "lock",
                                        "removed.json",
                                        "clock",
                                        reset_marker,
                                        restored_revision_file,
                                        "roster.json",
                                        "troupe.log",
                                        initializing_marker,
                                        "external-network",
                                        "stored-settings",
                                        "memory-pressure"};
  // Temporary and rotated files add a suffix, as in cluster.json.new and troupe.log.1.
  const auto is_version_of = [&](std::string_view file) { return (name + '.').starts_with(std::string(file) + '.'); };
  const auto is_numbered = [&](std::string_view prefix) {
    return name.starts_with(prefix) && name.find_first_of("0123456789") == prefix.size();
  };
  return std::ranges::find(directories, name) != std::end(directories) || std::ranges::any_of(files, is_version_of) ||
         std::ranges::any_of(recovery_file::all, is_version_of) || is_version_of(kubelet::offline_state_file) ||
         is_numbered("store-") || is_numbered("replaced-");
}

bool is_data_dir(const std::string& data_dir) {
  std::error_code error;
  const auto has = [&](const char* name) { return fs::exists(fs::path(data_dir) / name, error); };
  // Other programs use these common names too, so a single one does not identify a node that has lost cluster.json.
  return has("cluster.json") || has(reset_marker) || (has("lock") && (has_node_files(data_dir) || has("store/FORMAT")));
}

std::string list_volume_data(const std::string& data_dir) {
  std::set<std::string> paths;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(fs::path(data_dir) / "volumes", error))
    if (const auto name = entry.path().filename().string(); !name.starts_with('.') || name.starts_with(".move-"))
      paths.insert(entry.path().string());
  if (error && error != std::errc::no_such_file_or_directory)
    return fmt::format("  {}/volumes (cannot be listed: {})\n", data_dir, error.message());
  std::string out;
  for (const auto& path : paths) {
    const auto bytes = kubelet::disk_use(path, std::numeric_limits<std::int64_t>::max());
    out += fmt::format("  {} ({:.1f} MiB)\n", path, static_cast<double>(bytes) / (1 << 20));
  }
  return out;
}

error_or<std::set<std::string>> purge_data_dir(const std::string& data_dir, bool keep_directory) {
  std::set<std::string> kept;
  // The files that identify a data directory are deleted last.
  auto deleted = delete_data_entries(data_dir, [&](const std::string& name) {
    if (is_troupe_entry(name)) return name != "cluster.json" && name != reset_marker;
    kept.insert(name);
    return false;
  });
  if (deleted) deleted = delete_data_entries(data_dir, is_troupe_entry);
  if (deleted && kept.empty() && !keep_directory) deleted = delete_data_path(data_dir);
  if (!deleted) return tl::make_unexpected(deleted.error());
  return kept;
}

error_or<> reset_data_dir(const cluster_config& config) {
  const fs::path directory = config.data_dir;
  if (auto deleted = delete_data_entries(directory, is_membership_state); !deleted) return deleted;
  if (auto saved = net::certificates::save_public(directory / reset_marker, config.node_name + "\n"); !saved)
    return tl::make_unexpected(saved.error().message());
  return delete_data_path(directory / "cluster.json");
}

error_or<> delete_admin_files(const std::string& data_dir) {
  // A worker may hold a kubeconfig that the user copied there. Only one beside the admin key is the node's own.
  std::error_code error;
  if (fs::exists(fs::path(data_dir) / "pki/admin.key", error)) {
    const auto is_own = [](const std::string& name) {
      return name == "kubeconfig" || name == "kubeconfig.path" || name == "kubeconfig.invalid" ||
             name.starts_with("kubeconfig.damaged-") || name == scheduled_backups_name;
    };
    if (auto deleted = delete_data_entries(data_dir, is_own); !deleted) return deleted;
  }
  return {};
}

unsigned keep_files_private() noexcept {
  const auto previous = ::umask(S_IRWXG | S_IRWXO);
  static const auto inherited = previous;
  return inherited;
}

error_or<> close_directories(const cluster_config& config) {
  error_or<> out;
  auto note = [&](error_or<> done) {
    if (!done && out) out = std::move(done);
  };
  std::error_code error;
  for (fs::directory_iterator it(config.data_dir, error), end; !error && it != end; it.increment(error)) {
    auto name = it->path().filename().string();
    if (is_troupe_entry(name) && std::find(open_names.begin(), open_names.end(), name) == open_names.end())
      note(close_to_others(it->path()));
  }
  if (error) note(failure(fmt::format("cannot read {}: {}", config.data_dir, error.message())));
  if (!config.run_dir.empty()) note(close_to_others(config.run_dir));
  return out;
}

} // namespace troupe::actors::cluster
