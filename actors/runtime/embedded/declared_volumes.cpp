#include "actors/runtime/embedded/declared_volumes.hpp"
#include "actors/runtime/embedded/root_path.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include "policies/runtime/mounts.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <sstream>
#include <sys/mount.h>

namespace troupe::actors::runtime {

namespace fs = std::filesystem;
namespace oci = policies::oci;

namespace {

constexpr std::chrono::minutes volume_copy_timeout{10};

/// Where a mount at `path` ends up: links are resolved in the part of the path that exists.
std::string mount_destination(const std::string& root, const std::string& path) {
  std::string rest;
  for (auto at = (fs::path("/") / path).lexically_normal(); at.has_relative_path(); at = at.parent_path()) {
    if (auto found = resolve_in_root(root, at)) return *found == "/" && !rest.empty() ? rest : *found + rest;
    if (at.has_filename()) rest.insert(0, "/" + at.filename().native());
  }
  return rest.empty() ? "/" : rest;
}

/// An overlay lists the whiteouts of a directory that only one layer has. cp reports each of them and copies the rest.
bool only_whiteouts_failed(const std::string& errors) {
  std::istringstream lines(errors);
  for (std::string line; std::getline(lines, line);)
    if (!line.starts_with("cp: cannot stat ") || !line.ends_with(": No such file or directory")) return false;
  return !errors.empty();
}

/// `source` is empty if the image does not have the directory.
files::outcome fill_declared_volume(const std::string& source, const std::string& volume, std::int64_t owner) {
  if (auto done = files::make_directories(volume); !done) return done;
  if (source.empty())
    return net::owned::directory(volume).self().and_then(
        [&](const auto& made) { return made.set_owner(owner, owner); });
  auto copied = net::process::run(
      {.argv = {"cp", "-a", source + "/.", volume}, .env = {"LC_ALL=C"}, .limit = volume_copy_timeout});
  if (copied.timed_out) return tl::unexpected(std::string("the copy timed out"));
  if (!copied.ok() && !only_whiteouts_failed(copied.err)) return tl::unexpected(copied.err);
  return {};
}

} // namespace

tl::expected<std::vector<oci::mount_point>, std::string>
create_declared_volumes(const declared_volumes& volumes, const std::vector<oci::mount_point>& pod_mounts) {
  std::vector<oci::mount_point> out;
  if (volumes.paths.empty()) return out;
  std::error_code error;
  const std::string root = fs::canonical(volumes.root, error);
  if (error) return tl::unexpected(fmt::format("open {}: {}", volumes.root, error.message()));
  std::set<std::string> wanted, taken;
  for (auto& path : volumes.paths)
    wanted.insert(mount_destination(root, path));
  for (auto& m : pod_mounts)
    taken.insert(mount_destination(root, m.container_path));
  for (auto& path : wanted) {
    if (path == "/" || std::ranges::any_of(taken, [&](auto& above) { return oci::is_at_or_above(above, path); }))
      continue;
    const bool present = resolve_in_root(root, path).has_value();
    if (present && !fs::is_directory(root + path, error)) continue;
    auto volume = fmt::format("{}/{}", volumes.storage, out.size());
    if (auto done = fill_declared_volume(present ? root + path : "", volume, volumes.first_user); !done)
      return tl::unexpected(fmt::format("failed to create the image's volume {}: {}", path, done.error()));
    if (volumes.first_user != 0) {
      auto reachable = fmt::format("{}/volume-{}", volumes.mount_points, out.size());
      if (auto done = files::make_directories(reachable); !done) return tl::unexpected(done.error());
      if (::mount(volume.c_str(), reachable.c_str(), nullptr, MS_BIND, nullptr) != 0)
        return files::failure("mount the image's volume " + path);
      volume = std::move(reachable);
    }
    out.push_back({.host_path = std::move(volume), .container_path = path});
  }
  return out;
}

} // namespace troupe::actors::runtime
