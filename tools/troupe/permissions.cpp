#include "tools/troupe/permissions.hpp"
#include "net/owned/directory.hpp"
#include "tools/troupe/data_removal.hpp"
#include <algorithm>
#include <array>
#include <filesystem>
#include <fmt/format.h>
#include <string_view>
#include <sys/stat.h>

namespace troupe::tools {

namespace {

namespace fs = std::filesystem;

constexpr mode_t others = S_IRWXO, group_writes = S_IWGRP;
/// `troupe status` of another user reads the first two. Keys beside the certificates are closed one by one.
constexpr std::array<std::string_view, 3> open_names{"cluster.json", "lock", "pki"};

tl::expected<void, std::string> close_to_others(const fs::path& path) {
  const auto file = net::owned::directory(path.parent_path()).open(path.filename().string());
  if (!file) return {}; // It was removed meanwhile.
  const auto mode = file->status().st_mode & 07777;
  if ((mode & (others | group_writes)) == 0) return {};
  if (auto done = file->set_mode(mode & ~(others | group_writes)); !done)
    return tl::make_unexpected(fmt::format("cannot restrict the permissions of {}: {}", path.string(), done.error()));
  return {};
}

} // namespace

void keep_files_private() noexcept { ::umask(S_IRWXG | S_IRWXO); }

tl::expected<void, std::string> close_directories(const actors::cluster::cluster_config& config) {
  tl::expected<void, std::string> out;
  auto note = [&](tl::expected<void, std::string> done) {
    if (!done && out) out = std::move(done);
  };
  std::error_code error;
  for (fs::directory_iterator it(config.data_dir, error), end; !error && it != end; it.increment(error)) {
    auto name = it->path().filename().string();
    if (is_troupe_entry(name) && std::find(open_names.begin(), open_names.end(), name) == open_names.end())
      note(close_to_others(it->path()));
  }
  if (error) note(tl::make_unexpected(fmt::format("cannot read {}: {}", config.data_dir, error.message())));
  if (!config.run_dir.empty()) note(close_to_others(config.run_dir));
  return out;
}

} // namespace troupe::tools
