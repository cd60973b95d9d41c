#include "policies/runtime/mount_layout.hpp"
#include "policies/runtime/mounts.hpp"
#include "policies/runtime/security_check.hpp"
#include "policies/text/strings.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::policies::oci {

namespace {

/// Adds the components of a path to a stack, so that the first one is on top.
void push_components(std::vector<std::string>& pending, std::string_view path) {
  const auto names = text::split(path, '/');
  for (auto name = names.rbegin(); name != names.rend(); ++name)
    if (!name->empty() && *name != ".") pending.emplace_back(*name);
}

/// The links of /proc and /sys are unknown before the container exists, so no path may use one to leave them.
bool may_leave_kernel_directory(const mount_layout::location& at, const std::string& name) {
  const bool is_process = name == "self" || name == "thread-self" || text::parse_integer<std::uint32_t>(name);
  return at.host_path.empty() && (name == ".." || (at.path == "/proc" && is_process));
}

} // namespace

mount_layout::location mount_layout::child_of(const location& parent, const std::string& name) const {
  const auto path = parent.path + "/" + name;
  if (const auto found = sources_.find(path); found != sources_.end()) return {path, found->second};
  return {path, parent.host_path.empty() ? "" : parent.host_path + "/" + name};
}

tl::expected<mount_layout::location, std::string> mount_layout::resolve(std::string_view path) const {
  int links_left = 40;
  std::vector<location> visited{{"", root_}};
  std::vector<std::string> pending;
  push_components(pending, path);
  while (!pending.empty()) {
    const auto name = std::move(pending.back());
    pending.pop_back();
    if (may_leave_kernel_directory(visited.back(), name))
      return tl::unexpected(fmt::format("{} must not lead through {}/{}", path, visited.back().path, name));
    if (name == "..") {
      if (visited.size() > 1) visited.pop_back();
      continue;
    }
    auto next = child_of(visited.back(), name);
    constexpr std::size_t path_bytes_max = 4095;
    if (next.path.size() > path_bytes_max || next.host_path.size() > path_bytes_max)
      return tl::unexpected(fmt::format("{} leads to a path that is too long", path));
    const auto target = next.host_path.empty() || sources_.contains(next.path) ? "" : read_link_(next.host_path);
    if (target.empty()) {
      visited.push_back(std::move(next));
      continue;
    }
    if (--links_left < 0) return tl::unexpected(fmt::format("{} has too many levels of links", path));
    if (target.starts_with('/')) visited.resize(1);
    push_components(pending, target);
  }
  return visited.size() == 1 ? location{"/", root_} : visited.back();
}

tl::expected<void, std::string> mount_layout::add(const api::json::value& mount) {
  const std::string destination(api::string_at(mount, {"destination"})), source(api::string_at(mount, {"source"}));
  const auto found = resolve(destination);
  if (!found) return tl::unexpected(found.error());
  // Runtimes differ in whether they remove ".." before or after they follow a link.
  if (const auto cleaned = std::filesystem::path(destination).lexically_normal().string(); cleaned != destination)
    if (const auto other = resolve(cleaned); !other || other->path != found->path)
      return tl::unexpected(fmt::format("{} must not have \"..\" after a link", destination));
  const bool is_volume = source.starts_with('/');
  if (found->path == "/") return tl::unexpected(fmt::format("the volume at {} would replace /", destination));
  if (is_volume && is_device_directory(found->path) && !is_at_or_above("/dev", source))
    return tl::unexpected(device_directory_error(found->path));
  // The new mount hides those below it. '0' is the character after '/'.
  sources_.erase(sources_.lower_bound(found->path + "/"), sources_.lower_bound(found->path + "0"));
  sources_[found->path] = is_volume ? source : "";
  return {};
}

} // namespace troupe::policies::oci
