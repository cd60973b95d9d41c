#include "policies/kubelet/volumes/volume_usage.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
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
  std::vector<std::string> names;
  for (const auto name : text::split(path, '/')) {
    if (name == ".." && !names.empty()) names.pop_back();
    if (!name.empty() && name != "." && name != "..") names.emplace_back(name);
  }
  return text::join(names, "/");
}

std::vector<nested_mount> nested_mounts(const std::vector<planned_mount>& mounts) {
  std::map<std::string, std::size_t> by_path;
  for (std::size_t i = 0; i < mounts.size(); ++i)
    by_path[clean_path(mounts[i].mount.container_path) + "/"] = i;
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

} // namespace troupe::policies::node
