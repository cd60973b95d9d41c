#pragma once
#include "policies/api/object.hpp"
#include "policies/api/resource.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Volumes that drivers of the Container Storage Interface bring to nodes, as all see them who deal with them: what
/// Kubernetes calls their attachments, and what a driver's CSIDriver object says.
namespace troupe::policies::volumes {

inline const api::group_resource drivers_type{"storage.k8s.io", "csidrivers"},
    attachments_type{"storage.k8s.io", "volumeattachments"}, node_drivers_type{"storage.k8s.io", "csinodes"},
    capacities_type{"storage.k8s.io", "csistoragecapacities"};

/// Whether a driver brings the volume. The directories of the own provisioner need none.
[[nodiscard]] bool has_driver(const api::object& volume) noexcept;
[[nodiscard]] std::string_view driver_of(const api::object& volume) noexcept;

/// The VolumeAttachment of a volume and a node: "csi-" and a hash of handle, driver and node.
[[nodiscard]] std::string attachment_name(std::string_view handle, std::string_view driver, std::string_view node);
/// Whether it could be such a name.
[[nodiscard]] bool is_attachment_name(std::string_view name);
/// The handle of a volume that a pod has in its own spec.
[[nodiscard]] std::string inline_handle(std::string_view pod_uid, std::string_view volume_name);
/// As in `volumesInUse` and `volumesAttached` of a node's status.
[[nodiscard]] std::string unique_name(std::string_view driver, std::string_view handle);
[[nodiscard]] std::string unique_name(const api::object& volume);
/// Whether the node's status says that the volume is attached to it.
[[nodiscard]] bool lists_attached(const api::object& node, std::string_view unique_name) noexcept;

/// What a driver wants of those who use it.
struct driver_rules {
  enum class groups { none, by_type, always };
  bool attach = true;    ///< somebody attaches its volumes to nodes first
  bool pod_info = false; ///< it is told for which pod a volume is
  bool persistent = true, ephemeral = false;
  groups fs_group = groups::by_type;
  bool republish = false; ///< it renews what it has published, when it is asked to every now and then
  /// Tokens of the pod's service account that it gets with each volume.
  struct token {
    std::string audience; ///< empty: the API server's
    std::int64_t seconds = 3600;
  };
  std::vector<token> tokens = {};
  bool tokens_in_secrets = false; ///< not in the volume's context, which drivers log
};
/// Of its CSIDriver object; null: there is none.
[[nodiscard]] driver_rules rules_of(const api::object* driver);
/// Whether the files of the volume are given to the pod's fsGroup.
[[nodiscard]] bool takes_group(const driver_rules& rules, const api::object& volume) noexcept;

} // namespace troupe::policies::volumes
