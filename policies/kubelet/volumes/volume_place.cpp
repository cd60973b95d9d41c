#include "policies/kubelet/volumes/volume_place.hpp"
#include "policies/api/quantity.hpp"
#include "policies/kubelet/node/node_memory.hpp"
#include "policies/kubelet/volumes/claimed_volume.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <unordered_map>
#include <utility>

namespace troupe::policies::node {

namespace {

std::string_view plugin_of(corev1::volume volume) {
  if (volume.config_map()) return "kubernetes.io~configmap";
  if (volume.secret()) return "kubernetes.io~secret";
  if (volume.downward_api()) return "kubernetes.io~downward-api";
  if (volume.projected()) return "kubernetes.io~projected";
  return "kubernetes.io~empty-dir";
}

error_or<std::string> expand_sub_path(std::string_view expression, const variable_lookup& lookup) {
  constexpr std::size_t path_bytes_max = 4096; // PATH_MAX of Linux.
  std::string missing;
  const auto note_missing = [&](std::string_view variable) {
    auto value = lookup(variable);
    if (!value || value->empty()) missing = variable; // An empty value could expose the whole volume.
    return value;
  };
  auto path = expand(expression, note_missing, path_bytes_max);
  if (!missing.empty()) return failure(fmt::format("missing value for \"{}\"", missing));
  if (!path) return failure(fmt::format("the path is longer than {} bytes", path_bytes_max));
  return std::move(*path);
}

} // namespace

std::string pod_directory(std::string_view pods_dir, corev1::pod pod) {
  return fmt::format("{}/{}", pods_dir, pod.uid());
}

error_or<std::vector<volume_place>> volume_places(corev1::pod pod, std::string_view pod_dir,
                                                  const claimed_places& claimed) {
  std::vector<volume_place> out;
  for (auto v : pod.spec().volumes()) {
    volume_place p;
    p.name = v.name();
    p.path = fmt::format("{}/volumes/{}/{}", pod_dir, plugin_of(v), p.name);
    if (has_content(v)) {
      p.in_memory = !v.config_map();
    } else if (const auto host = v.host_path()) {
      p.kind = volume_kind::host_path;
      p.path = host.path();
      p.host_path_type = host.type().value_or("");
    } else if (const auto empty = v.empty_dir()) {
      auto medium = empty.medium();
      auto pages = page_size_of_medium(pod, medium);
      if (!pages) return tl::unexpected(pages.error());
      p.page_size = std::move(*pages);
      p.kind = medium == "Memory" || !p.page_size.empty() ? volume_kind::memory : volume_kind::empty;
      if (auto limit = empty.size_limit()) p.size_limit = limit->value();
    } else if (const auto image = v.image()) {
      p.kind = volume_kind::image;
      p.path = image.reference();
      p.read_only = true;
    } else if (needs_plugin(pod, v)) {
      auto found = claimed.find(p.name);
      if (found == claimed.end()) continue;
      p.kind = volume_kind::claimed;
      p.path = found->second.path;
      p.read_only = found->second.read_only;
    } else if (v.document().size() > 1) {
      return failure(fmt::format("no volume plugin matched for volume \"{}\"", p.name));
    } else { // A volume without a source is an emptyDir.
      p.kind = volume_kind::empty;
    }
    out.push_back(std::move(p));
  }
  return out;
}

bool is_safe_sub_path(std::string_view path) {
  if (path.starts_with('/') || path.find('\0') != path.npos) return false;
  return std::ranges::count(text::split(path, '/'), "..") == 0;
}

error_or<std::vector<planned_mount>> volume_mounts(corev1::container container, const std::vector<volume_place>& places,
                                                   const variable_lookup& lookup) {
  std::vector<planned_mount> out;
  std::unordered_map<std::string_view, const volume_place*> by_name;
  for (auto& place : places)
    by_name.emplace(place.name, &place);
  for (auto m : container.volume_mounts()) {
    auto name = m.name();
    const auto* place = by_name[name];
    if (!place)
      return failure(
          fmt::format("cannot find volume \"{}\" to mount into container \"{}\"", name, container.name()));
    planned_mount out_mount;
    out_mount.mount.host_path = place->path;
    out_mount.mount.container_path = m.mount_path();
    if (!out_mount.mount.container_path.starts_with('/')) out_mount.mount.container_path.insert(0, "/");
    // Content that the kubelet writes is not for the containers to change.
    out_mount.mount.read_only = m.read_only() || place->read_only || place->kind == volume_kind::content;
    out_mount.has_content = place->kind == volume_kind::content;
    auto spread = m.mount_propagation().value_or("");
    out_mount.mount.spread = spread == "Bidirectional"     ? oci::propagation::bidirectional
                             : spread == "HostToContainer" ? oci::propagation::host_to_container
                                                           : oci::propagation::none;
    auto below = m.recursive_read_only().value_or("");
    out_mount.mount.below = below == "Enabled"      ? oci::read_only_below::yes
                            : below == "IfPossible" ? oci::read_only_below::if_possible
                                                    : oci::read_only_below::no;
    out_mount.sub_path = m.sub_path();
    if (auto expression = m.sub_path_expr(); !expression.empty()) {
      auto expanded = expand_sub_path(expression, lookup);
      if (!expanded)
        return failure(
            fmt::format("failed to expand subPathExpr of volumeMount \"{}\": {}", name, expanded.error()));
      out_mount.sub_path = std::move(*expanded);
    }
    if (!is_safe_sub_path(out_mount.sub_path))
      return failure(fmt::format("failed to create subPath directory for volumeMount \"{}\" of container \"{}\"", name,
                                 container.name()));
    if (place->kind == volume_kind::image) {
      out_mount.mount.image = std::exchange(out_mount.mount.host_path, {});
      out_mount.mount.image_path = std::exchange(out_mount.sub_path, {});
    }
    out.push_back(std::move(out_mount));
  }
  return out;
}

error_or<std::vector<oci::device>> volume_devices(corev1::container container, const claimed_places& claimed) {
  std::vector<oci::device> out;
  for (auto each : container.volume_devices()) {
    auto name = each.name();
    std::string path(each.device_path());
    if (!path.starts_with('/'))
      return failure(fmt::format("error DevicePath `{}` must be an absolute path", path));
    auto found = claimed.find(name);
    if (found == claimed.end() || !found->second.block)
      return failure(
          fmt::format("cannot find volume \"{}\" to pass into container \"{}\"", name, container.name()));
    out.push_back({found->second.path, std::move(path), found->second.read_only ? "r" : "rwm"});
  }
  return out;
}

error_or<> check_host_path_type(std::string_view path, std::string_view type, std::string_view found) {
  if (type.empty()) return {};
  auto base = type == "DirectoryOrCreate" ? "Directory" : type == "FileOrCreate" ? "File" : type;
  if (found == base || (found.empty() && base != type)) return {};
  auto noun = base == "Directory"     ? "a directory"
              : base == "File"        ? "a file"
              : base == "Socket"      ? "a socket file"
              : base == "CharDevice"  ? "a character device"
              : base == "BlockDevice" ? "a block device"
                                      : std::string_view{};
  if (noun.empty()) return failure(fmt::format("{} is an invalid volume type", type));
  return failure(fmt::format("hostPath type check failed: {} is not {}", path, noun));
}

std::string log_directory(std::string_view logs, corev1::pod pod) {
  return fmt::format("{}/{}_{}_{}", logs, pod.ns(), pod.name(), pod.uid());
}

std::string log_file(std::string_view logs, corev1::pod pod, std::string_view container, std::uint32_t attempt) {
  return fmt::format("{}/{}/{}.log", log_directory(logs, pod), container, attempt);
}

} // namespace troupe::policies::node
