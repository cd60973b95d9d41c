#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/selector.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What a PersistentVolumeClaim, a PersistentVolume and a StorageClass say, for all who deal with them: controllers,
/// scheduler and kubelet.
namespace troupe::policies::volumes {

inline const api::group_resource claims_type{"", "persistentvolumeclaims"}, volumes_type{"", "persistentvolumes"},
    classes_type{"storage.k8s.io", "storageclasses"};

/// Annotations of claims and volumes.
inline constexpr std::string_view bind_completed = "pv.kubernetes.io/bind-completed",
                                  bound_by_controller = "pv.kubernetes.io/bound-by-controller",
                                  provisioned_by = "pv.kubernetes.io/provisioned-by",
                                  selected_node = "volume.kubernetes.io/selected-node",
                                  storage_provisioner = "volume.kubernetes.io/storage-provisioner",
                                  beta_storage_provisioner = "volume.beta.kubernetes.io/storage-provisioner",
                                  beta_class = "volume.beta.kubernetes.io/storage-class";

/// The provisioner of directories on nodes, which is also the driver that its volumes name.
inline constexpr std::string_view local_provisioner = "local.troupe.dev";
/// The provisioner of k3s and kind. Troupe serves its StorageClasses with local volumes unless it is installed.
inline constexpr std::string_view local_path_provisioner = "rancher.io/local-path";
/// Attribute of a local volume: the node whose directory it is.
inline constexpr std::string_view node_attribute = "local.troupe.dev/node";

/// An annotation; empty if there is none.
[[nodiscard]] std::string_view annotation(const api::object& o, std::string_view name) noexcept;
/// The storage class of a claim or a volume; empty for none.
[[nodiscard]] std::string_view class_of(const api::object& o) noexcept;
/// Whether a claim says nothing of a class, so that it may get the default one. An empty name is a word, too.
[[nodiscard]] bool leaves_class_open(const api::object& claim) noexcept;
/// The class marked as default, the newest of several; null if there is none.
[[nodiscard]] api::object_ptr default_class(const api::object_table& classes);
/// Whether volumes of the claim's class are bound together with the first pod.
[[nodiscard]] bool waits_for_consumer(const api::object& claim, const api::object_table& classes);

[[nodiscard]] api::quantity capacity_of(const api::object& volume) noexcept;
[[nodiscard]] api::quantity request_of(const api::object& claim) noexcept;

/// Whether a claim wants, or a volume is, a raw block device.
[[nodiscard]] bool is_block(const api::object& o) noexcept;

/// The claim has its volume, and both know it.
[[nodiscard]] bool is_bound(const api::object& claim) noexcept;
/// The volume is reserved for the claim or bound to it.
[[nodiscard]] bool belongs_to(const api::object& volume, const api::object& claim) noexcept;
/// A reference to the claim as volumes have it in `spec.claimRef`.
[[nodiscard]] api::json::object reference_to(const api::object& claim);

/// Whether the volume is a directory that the own provisioner has made, or shall make.
[[nodiscard]] bool is_local(const api::object& volume) noexcept;
/// Its name on the node, and the node.
[[nodiscard]] std::string_view handle_of(const api::object& volume) noexcept;
[[nodiscard]] std::string_view node_of(const api::object& volume) noexcept;

/// The nodes of a CSIStorageCapacity, and their free space.
struct storage_pool {
  api::label_selector nodes;
  std::int64_t free_bytes = 0;
};

/// Where a volume for the claim can be made, by the labels of nodes; empty: the driver does not say, so anywhere.
/// Drivers whose CSIDriver has `storageCapacity` tell their room by objects of the type CSIStorageCapacity.
[[nodiscard]] std::optional<std::vector<storage_pool>>
places_with_room(const api::object& claim, const api::object* driver, const api::object_table& capacities);

// Which volume a claim gets (Kubernetes' FindMatchingVolume).

/// Why the volume that a claim asks for by name will not do, in Kubernetes' words; empty if it will.
[[nodiscard]] std::string_view mismatch(const api::object& claim, const api::object& volume);

/// Whether claim and volume want the same of block device and file system.
[[nodiscard]] bool same_mode(const api::object& claim, const api::object& volume) noexcept;

/// The volume for a claim without one: that which is reserved for it, else the smallest free one that is large enough
/// and has its class, labels and access modes; of these one with few access modes first. Null if there is none.
/// `delayed`: only a reserved one will do, as the rest is for the scheduler to choose.
[[nodiscard]] api::object_ptr best_match(const api::object& claim, const api::object_table& all, bool delayed);

/// All that would do, for the scheduler, which knows what each node reaches: those that are reserved for the claim
/// first, then the free ones by size.
[[nodiscard]] std::vector<api::object_ptr> candidates(const api::object& claim, const api::object_table& all);

} // namespace troupe::policies::volumes
