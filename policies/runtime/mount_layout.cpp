#include "policies/runtime/mount_layout.hpp"
#include "policies/runtime/mounts.hpp"
#include "policies/runtime/security_check.hpp"
#include "policies/text/encoding.hpp"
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

/// The mounts in a tree already have their options, which a recursive option would replace.
api::json::object mount_of_tree(api::json::object outermost, const std::string& tree) {
  api::json::array options{"rbind", "rslave"};
  for (const auto& option : api::list_at(outermost, {"options"}))
    if (option != "bind" && option != "rbind" && option != "rprivate" && option != "rslave")
      options.push_back(option == "rro" ? "ro" : option);
  outermost["options"] = std::move(options);
  outermost["source"] = fmt::format("{}{}", tree, api::string_at(outermost, {"destination"}));
  return outermost;
}

} // namespace

const mount_layout::placed_mount* mount_layout::mount_above(std::string path) const {
  while (!path.empty()) {
    path.resize(path.rfind('/'));
    if (const auto found = visible_.find(path); found != visible_.end()) return &mounts_[found->second];
  }
  return nullptr;
}

mount_layout::location mount_layout::child_of(const location& parent, const std::string& name) const {
  const auto path = parent.path + "/" + name;
  if (const auto found = visible_.find(path); found != visible_.end()) return {path, mounts_[found->second].source};
  return {path, parent.host_path.empty() ? "" : parent.host_path + "/" + name};
}

error_or<mount_layout::location> mount_layout::resolve(std::string_view path) const {
  int links_left = 40;
  std::vector<location> visited{{"", root_}};
  std::vector<std::string> pending;
  push_components(pending, path);
  while (!pending.empty()) {
    const auto name = std::move(pending.back());
    pending.pop_back();
    if (may_leave_kernel_directory(visited.back(), name))
      return failure(fmt::format("{} must not lead through {}/{}", path, visited.back().path, name));
    if (name == "..") {
      if (visited.size() > 1) visited.pop_back();
      continue;
    }
    auto next = child_of(visited.back(), name);
    constexpr std::size_t path_bytes_max = 4095;
    if (next.path.size() > path_bytes_max || next.host_path.size() > path_bytes_max)
      return failure(fmt::format("{} leads to a path that is too long", path));
    const auto target = next.host_path.empty() || visible_.contains(next.path) ? "" : read_link_(next.host_path);
    if (target.empty()) {
      visited.push_back(std::move(next));
      continue;
    }
    if (--links_left < 0) return failure(fmt::format("{} has too many levels of links", path));
    if (target.starts_with('/')) visited.resize(1);
    push_components(pending, target);
  }
  return visited.size() == 1 ? location{"/", root_} : visited.back();
}

error_or<> mount_layout::add(const api::json::value& mount) {
  const std::string destination(api::string_at(mount, {"destination"})), source(api::string_at(mount, {"source"}));
  const auto found = resolve(destination);
  if (!found) return tl::unexpected(found.error());
  // Runtimes differ in whether they remove ".." before or after they follow a link.
  if (const auto cleaned = std::filesystem::path(destination).lexically_normal().string(); cleaned != destination)
    if (const auto other = resolve(cleaned); !other || other->path != found->path)
      return failure(fmt::format("{} must not have \"..\" after a link", destination));
  // The configuration is JSON, so the OCI runtime would receive another path.
  if (!text::is_utf8(destination) || !text::is_utf8(found->path))
    return failure(fmt::format("{} leads to a path that is not valid UTF-8", text::valid_utf8(destination)));
  const bool is_volume = source.starts_with('/');
  if (found->path == "/") return failure(fmt::format("the volume at {} would replace /", destination));
  if (is_volume && is_device_directory(found->path) && !is_at_or_above("/dev", source))
    return tl::unexpected(device_directory_error(found->path));
  // The new mount hides those below it. '0' is the character after '/'.
  visible_.erase(visible_.lower_bound(found->path + "/"), visible_.lower_bound(found->path + "0"));
  const auto* above = mount_above(found->path);
  const auto outermost = is_volume && above && !above->source.empty() ? above->outermost : mounts_.size();
  visible_[found->path] = mounts_.size();
  mounts_.push_back({mount.as_object(), is_volume ? source : "", outermost});
  mounts_.back().entry["destination"] = found->path;
  return {};
}

mount_layout::mount_plan mount_layout::plan(const std::string& directory) const {
  std::map<std::size_t, api::json::array> groups;
  for (const auto& each : mounts_)
    groups[each.outermost].push_back(each.entry);
  mount_plan out;
  for (auto& [index, group] : groups) {
    const auto tree = fmt::format("{}/{}", directory, index);
    out.mounts.push_back(group.size() == 1 ? mounts_[index].entry : mount_of_tree(mounts_[index].entry, tree));
    if (group.size() > 1) out.trees[tree] = std::move(group);
  }
  return out;
}

} // namespace troupe::policies::oci
