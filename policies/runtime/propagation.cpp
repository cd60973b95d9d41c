#include "policies/runtime/propagation.hpp"
#include <fmt/format.h>

namespace troupe::policies::oci {

std::string propagation_error(const mount_point& wanted, const source_mount& source) {
  const bool is_bidirectional = wanted.spread == propagation::bidirectional;
  if (wanted.spread == propagation::none || source.is_shared) return {};
  // Such a container works under the kubelet, which shares its own directory. It misses no mount here either, because
  // only a Bidirectional container would mount below such a volume, and that container is rejected.
  if (!is_bidirectional && (source.is_slave || source.is_in_data_directory)) return {};
  return fmt::format(
      "path \"{}\" is mounted on \"{}\" but it is not a shared{} mount, which mountPropagation {} needs; "
      "run 'mount --make-rshared /' on the node, now and at each boot",
      wanted.host_path, source.mount_point, is_bidirectional ? "" : " or slave",
      is_bidirectional ? "Bidirectional" : "HostToContainer");
}

} // namespace troupe::policies::oci
