#pragma once
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <vector>

/// The PersistentVolumes of the local provisioner. A volume's handle is a name in the node's default directory, or the
/// absolute path "DIRECTORY/troupe-volumes/NAME" if its StorageClass names a directory.
namespace troupe::policies::volumes {

/// Keeps a volume until its directory is deleted.
inline constexpr std::string_view directory_finalizer = "external-provisioner.volume.kubernetes.io/finalizer";
/// Marks a volume whose directory `troupe import` provides. The value identifies the state of the copied source.
inline constexpr std::string_view source_version_annotation = "local.troupe.dev/imported-version";

[[nodiscard]] bool can_have_local_volumes(storagev1::storage_class type);
/// Returns the name of the parameter that selects the class's directory on the nodes.
[[nodiscard]] std::string_view directory_parameter(storagev1::storage_class type);
[[nodiscard]] std::string handle_in_class(storagev1::storage_class type, const std::string& name);
[[nodiscard]] error_or<> check_class_parameters(storagev1::storage_class type);
/// Older releases ignore the parameter "directory" when they provision a volume.
[[nodiscard]] bool is_outside_class_directory(const api::object& volume, storagev1::storage_class type);
[[nodiscard]] api::json::object directory_volume(const api::object& claim, storagev1::storage_class type,
                                                 corev1::node node, const std::string& name);
/// Points a volume to another node. The data must be there already.
void set_node(api::json::object& volume, corev1::node node);

/// Requests about a volume's directory can prefix the last name of its handle. Older nodes reject such handles.
struct volume_handle {
  std::string directory{}; ///< Empty for the node's default
  std::string name{};
  std::string move_id{}; ///< Selects the copy that this move hides from pods.
  bool must_exist{};     ///< An expansion must not replace lost data with an empty directory.

  [[nodiscard]] static std::optional<volume_handle> parse(std::string_view text);
};
[[nodiscard]] std::string hidden_handle(std::string_view handle, std::string_view move_id);
[[nodiscard]] std::string existing_handle(std::string_view handle);

inline constexpr std::string_view move_annotation = "local.troupe.dev/move";

/// The state of a move, which is stored in the annotation of each of its volumes.
struct volume_move {
  enum class stage : std::uint8_t {
    copying,    ///< The pods run.
    stopping,   ///< No pod can be scheduled. The source may be hidden.
    activating, ///< The volume's node is final, and its copy is being made visible.
    deleting,   ///< The other copy is being deleted.
  };
  std::string id{}, from{}, to{};
  std::vector<std::string> volumes{}; ///< They move together. The first one decides the outcome.
  stage phase{};
  /// Unix time at which the controller rolls the move back. The controller sets it, and the API server that runs the
  /// move renews it by resetting it to 0, so their clocks need not agree.
  std::int64_t deadline{};

  [[nodiscard]] bool decided() const { return phase >= stage::activating; }
  [[nodiscard]] std::string_view phase_name() const;
};
[[nodiscard]] bool is_moving(corev1::persistent_volume volume);
/// Is also empty if the annotation is invalid.
[[nodiscard]] std::optional<volume_move> move_of(corev1::persistent_volume volume);
/// Stores the state. From `stopping` until `deleting`, the volume's node affinity matches no node.
void set_move(api::json::object& volume, const volume_move& move);
/// Decides a move for the target node.
void commit_move(api::json::object& volume, volume_move move, corev1::node target);

} // namespace troupe::policies::volumes
