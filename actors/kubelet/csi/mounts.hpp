#pragma once
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include "net/csi/client.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/kubelet/volumes/node_drivers.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

/// The steps by which a driver brings volumes to pods and takes them away. All of them block, may be repeated, and keep
/// what the next ones must know in files beside the mounts, as kubelets do. Errors are texts for users.
///
/// Unlike in Kubernetes, a raw volume is staged and published at the paths of a file system, not below volumeDevices,
/// and metrics come from the file system, not from NodeGetVolumeStats. A driver whose socket is not below
/// /var/lib/kubelet receives paths below the data directory.
namespace troupe::actors::csi {

using text_map = std::map<std::string, std::string>;

/// A driver that has registered.
struct driver {
  policies::volumes::node_driver about;
  std::shared_ptr<net::csi::client> client;
  bool stages = false;         ///< it prepares volumes once for the node
  bool expands = false;        ///< it grows file systems
  bool mounts_group = false;   ///< it sees to the fsGroup itself
  bool counts_writers = false; ///< it tells one pod from one node
  std::string endpoint = {};
};
/// Why a volume waits whose driver has not.
[[nodiscard]] std::string unregistered(std::string_view driver_name);
/// Asks who listens there; nothing if it is no driver of volumes.
[[nodiscard]] error_or<std::optional<driver>> meet(const std::string& socket);
/// Tells it whether it is in use now.
[[nodiscard]] error_or<> welcome(const std::string& socket, const std::string& problem);

/// What brings one volume to one pod.
struct mount_order {
  std::string home; ///< staged volumes lie below it
  std::string node;
  shared<kubelet::volume_use> use;
  std::shared_ptr<const driver> by;
  policies::volumes::driver_rules rules;
  text_map attached; ///< what its attachment says
  text_map secrets;
  text_map about = {};       ///< what else the driver is told of the volume
  std::stop_token stop = {}; ///< Interrupts the change of ownership.
};
/// Where the volume lies below the pod's directory.
[[nodiscard]] std::string directory_of(const kubelet::volume_use& use);
/// Holds the volume for the pod, and makes it ready for the node if the driver does that.
[[nodiscard]] error_or<> stage(const mount_order& order, bool already_staged);
/// Gives the path of the volume's root.
[[nodiscard]] error_or<std::string> publish(const mount_order& order);
/// Lets the file system follow the size of the volume.
[[nodiscard]] error_or<> grow(const mount_order& order);

/// A volume that was brought to a pod, or was about to.
struct held_volume {
  std::string driver, handle;
  std::string directory; ///< its own below the pod's
  std::string pod;       ///< uid
  bool persistent = true;
};
[[nodiscard]] std::vector<held_volume> held_by(const std::string& pod_directory);
/// Takes it from the pod; true if that was the last one and the volume has left the node. `by` is null if the
/// driver is not registered, which is an error only if it may have mounted the volume.
[[nodiscard]] error_or<bool> release(const std::string& home, const held_volume& volume, const driver* by);
/// `policies::volumes::unique_name` of all that the node holds.
[[nodiscard]] std::vector<std::string> held_here(const std::string& home);

} // namespace troupe::actors::csi
