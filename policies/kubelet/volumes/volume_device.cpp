#include "policies/kubelet/volumes/volume_place.hpp"
#include <fmt/format.h>

namespace troupe::policies::node {

or_text<std::vector<oci::device>> volume_devices(corev1::container container, const claimed_places& claimed) {
  std::vector<oci::device> out;
  for (auto each : container.volume_devices()) {
    auto name = each.name();
    std::string path(each.device_path());
    if (!path.starts_with('/'))
      return tl::unexpected(fmt::format("error DevicePath `{}` must be an absolute path", path));
    auto found = claimed.find(name);
    if (found == claimed.end() || !found->second.block)
      return tl::unexpected(
          fmt::format("cannot find volume \"{}\" to pass into container \"{}\"", name, container.name()));
    out.push_back({found->second.path, std::move(path), found->second.read_only ? "r" : "rwm"});
  }
  return out;
}

} // namespace troupe::policies::node
