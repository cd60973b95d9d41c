#include "policies/kubelet/volumes/volume_usage.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::node {

api::object_ptr without_unused_volumes(const api::object_ptr& pod) {
  std::set<std::string_view> used;
  for (const auto& container : containers_of(*pod)) {
    for (const auto mount : container.spec.volume_mounts())
      used.insert(mount.name());
    for (const auto device : container.spec.volume_devices())
      used.insert(device.name());
    for (const auto variable : container.spec.env())
      used.insert(variable.value_from().file_key_ref().volume_name());
  }
  const auto declared = corev1::pod(*pod).spec().volumes();
  const auto is_used = [&](corev1::volume volume) { return used.contains(volume.name()); };
  if (std::ranges::all_of(declared, is_used)) return pod;
  api::json::array kept;
  for (const auto volume : declared)
    if (is_used(volume)) kept.push_back(volume.document());
  api::json::object body(pod->body(), api::json::storage_ptr());
  api::set_at(body, {"spec", "volumes"}, std::move(kept));
  return api::object::make(std::move(body), pod->revision());
}

std::string clean_path(std::string_view path) {
  auto clean = std::filesystem::path(fmt::format("/./{}/", path)).lexically_normal().relative_path().string();
  if (clean.ends_with('/')) clean.pop_back();
  return clean;
}

error_or<> check_content_path(std::string_view clean) {
  if (clean.empty()) return failure("invalid path: it names the volume itself");
  if (clean.find('\0') != clean.npos) return failure("invalid path: must not contain a NUL byte");
  if (clean.starts_with("..")) return failure(fmt::format("invalid path: must not start with '..': {}", clean));
  return {};
}

std::vector<oci::mount_point>
without_redundant_mounts(const std::vector<oci::mount_point>& mounts,
                         const std::function<std::string(const std::string&)>& real_path) {
  std::map<std::string, const oci::mount_point*> by_path;
  for (const auto& mount : mounts)
    by_path[clean_path(mount.container_path)] = &mount;
  auto out = mounts;
  std::erase_if(out, [&](const oci::mount_point& inner) {
    const auto path = clean_path(inner.container_path);
    for (auto end = path.rfind('/'); end != std::string::npos; end = path.rfind('/', end - 1)) {
      const auto found = by_path.find(path.substr(0, end));
      if (found == by_path.end()) continue;
      const auto& outer = *found->second;
      return outer.spread == oci::propagation::bidirectional && !outer.read_only && !inner.read_only &&
             clean_path(real_path(inner.host_path)) == clean_path(real_path(outer.host_path) + path.substr(end));
    }
    return false;
  });
  return out;
}

namespace {

/// Returns where a path leads in an image that has the links of the Filesystem Hierarchy Standard.
std::string through_standard_links(const std::string& path) {
  if (path.starts_with("var/run/")) return "run/" + path.substr(std::string_view("var/run/").size());
  return path.starts_with("var/lock/") ? "run/" + path.substr(std::string_view("var/").size()) : path;
}

std::vector<nested_mount> directly_nested(const std::vector<planned_mount>& mounts, bool follows_links) {
  std::map<std::string, std::size_t> by_path;
  for (std::size_t i = 0; i < mounts.size(); ++i) {
    const auto path = clean_path(mounts[i].mount.container_path) + "/";
    by_path[follows_links ? through_standard_links(path) : path] = i;
  }
  std::vector<nested_mount> out;
  std::vector<std::pair<std::string_view, std::size_t>> enclosing;
  for (const auto& [path, index] : by_path) {
    while (!enclosing.empty() && !path.starts_with(enclosing.back().first))
      enclosing.pop_back();
    if (!enclosing.empty() && mounts[enclosing.back().second].has_content)
      out.push_back({enclosing.back().second, index, clean_path(path.substr(enclosing.back().first.size()))});
    enclosing.emplace_back(path, index);
  }
  return out;
}

} // namespace

std::vector<nested_mount> nested_mounts(const std::vector<planned_mount>& mounts) {
  auto out = directly_nested(mounts, false);
  for (auto& each : directly_nested(mounts, true))
    if (std::ranges::find(out, each) == out.end()) out.push_back(std::move(each));
  return out;
}

} // namespace troupe::policies::node
