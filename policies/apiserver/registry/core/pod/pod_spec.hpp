#pragma once
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/validation/report.hpp"
#include <map>
#include <vector>

namespace troupe::policies::validation {

using container_list_field = list_field<corev1::container_field>;

/// The init, regular and ephemeral containers.
inline std::array<container_list_field, 3> container_lists(const corev1::pod_spec_field& spec) {
  return {spec.init_containers(), spec.containers(), field_cast<container_list_field>(spec.ephemeral_containers())};
}

/// What the rules of one container need to know of the pod around it.
struct pod_view {
  const corev1::pod_spec_field& spec;
  /// Volumes without errors of their own, by name.
  std::map<std::string_view, const json::object*> volumes;
  std::int64_t grace_seconds = 0;
};

/// The rules of a PodSpec. `pod` is the metadata of the pod, null for a template.
void check_pod_spec(report& out, const corev1::pod_spec_field& spec, const json::object* pod);

// Parts of it, by rule.
void check_containers(report& out, const pod_view& pod);
void check_init_containers(report& out, const pod_view& pod);
void check_ephemeral_container_list(report& out, const pod_view& pod);
/// Variables from files: the files are in emptyDir volumes of the pod.
void check_variable_files(report& out, const corev1::pod_spec_field& spec);
void check_environment(report& out, const corev1::container_field& container);
/// `resources` of the whole pod, which those of its containers must fit.
void check_pod_resources(report& out, const corev1::pod_spec_field& spec);
/// livenessProbe, readinessProbe, startupProbe and lifecycle of a container.
void check_probes_and_hooks(report& out, const corev1::container_field& container, const pod_view& pod);
void check_mounts(report& out, const corev1::container_field& container, const pod_view& pod);
void check_container_security(report& out, const corev1::security_context_field& context, bool host_users);
void check_pod_security(report& out, const corev1::pod_spec_field& spec);
void check_placement(report& out, const corev1::pod_spec_field& spec);
void check_tolerations(report& out, const field_path& at, const json::array* tolerations);
void check_taint_effect(report& out, const field_path& at, std::string_view effect);
/// `labels`: values must be label values, as where a selector is required.
void check_node_selector(report& out, const field_path& at, const json::object& selector, bool labels = false);

/// Checks all volumes and gives those that have no errors.
[[nodiscard]] std::map<std::string_view, const json::object*>
check_volumes(report& out, const list_field<corev1::volume_field>& volumes, const json::object* pod);
void check_host_path(report& out, const field_path& at, const json::object& source);
void check_projected(report& out, const corev1::projected_volume_source_field& projected);
void check_file_access(report& out, const int_field& mode, const int_field& user);
void check_key_to_path(report& out, const corev1::key_to_path_field& item);
void check_downward_file(report& out, const corev1::downward_api_volume_file_field& file);
/// Which members a downward-API field reference may name.
enum class field_reference { environment, volume };
void check_field_reference(report& out, const corev1::object_field_selector_field& reference, field_reference where);
void check_resource_reference(report& out, const corev1::resource_field_selector_field& reference,
                              field_reference where);

/// Relative, without "..".
void check_local_path(report& out, const field_path& at, std::string_view path);
inline void check_local_path(report& out, const string_field& path) { check_local_path(out, path, *path); }
void check_no_backsteps(report& out, const field_path& at, std::string_view path);
/// A port as a number or as a name.
void check_port_reference(report& out, const field_path& at, const json::value* port);

/// `accessModes` of a PersistentVolume or a PVC, which may be empty. `at` is the path of the list.
void check_access_modes(report& out, const field_path& at, const json::object& spec);
/// The spec of a claim, in a PersistentVolumeClaim or in a template.
void check_claim_spec(report& out, const field_path& at, const json::object& spec);

} // namespace troupe::policies::validation
