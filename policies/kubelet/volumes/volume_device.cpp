#include "policies/kubelet/volumes/volume_place.hpp"
#include <fmt/format.h>

namespace troupe::policies::node {

or_text<std::vector<oci::device>> volume_devices(const api::json::object& container, const claimed_places& claimed) {
  std::vector<oci::device> out;
  auto* devices = api::array_at(container, {"volumeDevices"});
  if (!devices) return out;
  for (auto& each : *devices) {
    auto name = api::string_at(each, {"name"});
    std::string path(api::string_at(each, {"devicePath"}));
    if (!path.starts_with('/'))
      return tl::unexpected(fmt::format("error DevicePath `{}` must be an absolute path", path));
    auto found = claimed.find(name);
    if (found == claimed.end() || !found->second.block)
      return tl::unexpected(fmt::format("cannot find volume \"{}\" to pass into container \"{}\"", name,
                                        api::string_at(container, {"name"})));
    out.push_back({found->second.path, std::move(path), found->second.read_only ? "r" : "rwm"});
  }
  return out;
}

} // namespace troupe::policies::node
