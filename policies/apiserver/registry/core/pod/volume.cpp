#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/pod/volume_source.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

/// The types in the order in which Kubernetes looks for them; the first one is the volume's.
constexpr std::string_view types[] = {"emptyDir",
                                      "hostPath",
                                      "gitRepo",
                                      "gcePersistentDisk",
                                      "awsElasticBlockStore",
                                      "secret",
                                      "nfs",
                                      "iscsi",
                                      "glusterfs",
                                      "flocker",
                                      "persistentVolumeClaim",
                                      "rbd",
                                      "cinder",
                                      "cephfs",
                                      "quobyte",
                                      "downwardAPI",
                                      "fc",
                                      "flexVolume",
                                      "configMap",
                                      "azureFile",
                                      "vsphereVolume",
                                      "photonPersistentDisk",
                                      "portworxVolume",
                                      "azureDisk",
                                      "storageos",
                                      "projected",
                                      "scaleIO",
                                      "csi",
                                      "ephemeral",
                                      "image"};

void check_size_limit(report& out, const corev1::empty_dir_volume_source_field& source) {
  auto limit = *source.size_limit();
  if (limit.starts_with('-')) out.forbidden(source.size_limit(), "SizeLimit field must be a valid resource quantity");
}

void check_keyed(report& out, const corev1::config_map_volume_source_field& source, const string_field& name) {
  check_required(out, name);
  check_file_access(out, source.default_mode(), source.default_user());
  for (const auto& item : source.items())
    check_key_to_path(out, item);
}

} // namespace

void check_host_path(report& out, const field_path& at, const json::object& document) {
  const corev1::host_path_volume_source_field source(at, document);
  const auto path = source.path();
  if (path.empty()) return out.required(path);
  check_no_backsteps(out, path, *path);
  check_optional_one_of(
      out, source.type(),
      {"", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket"});
}

namespace {

void check_claim_template(report& out, const corev1::ephemeral_volume_source_field& source) {
  const auto claim = source.volume_claim_template();
  if (!claim) return out.required(claim);
  if (const auto metadata = claim.metadata()) {
    check_annotations(out, metadata.annotations());
    check_labels(out, metadata.labels());
    for (auto& member : metadata.document())
      if (member.key() != "labels" && member.key() != "annotations" && !member.value().is_null())
        out.forbidden(metadata / std::string_view(member.key()), "cannot be set");
  }
  check_claim_spec(out, claim.spec(), claim.spec().document());
}

void check_git(report& out, const corev1::git_repo_volume_source_field& source) {
  check_required(out, source.repository());
  check_local_path(out, source.directory());
}

void check_image(report& out, const corev1::image_volume_source_field& source, bool of_template) {
  if (!of_template) check_required(out, source.reference());
  check_one_of(out, source.pull_policy(), {"Always", "IfNotPresent", "Never"});
}

void check_one_source(report& out, const field_path& at, std::string_view type, const json::object& source,
                      const volume_owner& owner, bool of_template) {
  if (type == "emptyDir")
    check_size_limit(out, {at, source});
  else if (type == "hostPath")
    check_host_path(out, at, source);
  else if (type == "gitRepo")
    check_git(out, {at, source});
  else if (type == "secret")
    check_keyed(out, {at, source}, corev1::secret_volume_source_field(at, source).secret_name());
  else if (type == "configMap")
    check_keyed(out, {at, source}, corev1::config_map_volume_source_field(at, source).name());
  else if (type == "projected")
    check_projected(out, {at, source});
  else if (type == "ephemeral")
    check_claim_template(out, {at, source});
  else if (type == "persistentVolumeClaim")
    check_required(out, corev1::persistent_volume_claim_volume_source_field(at, source).claim_name());
  else if (type == "image")
    check_image(out, {at, source}, of_template);
  else if (type == "downwardAPI") {
    const corev1::downward_api_volume_source_field downward(at, source);
    check_file_access(out, downward.default_mode(), downward.default_user());
    for (const auto& file : downward.items())
      check_downward_file(out, {at, file.document()});
  } else
    check_remote_source(out, at, type, source, owner);
}

void check_source_of_pod(report& out, const corev1::volume_field& volume, std::string_view pod_name, bool of_template) {
  const auto name = volume.name();
  bool found = false;
  for (auto type : types) {
    auto* source = api::object_at(volume.document(), {type});
    if (!source) continue;
    if (found)
      out.forbidden(volume / surplus_place(type), "may not specify more than 1 volume type");
    else
      check_one_source(out, volume / rule_place(type), type, *source, {*name}, of_template);
    constexpr std::size_t target_bytes_max = 64;
    if (type == "iscsi" && volume.iscsi().initiator_name().is_set() &&
        name->size() + 1 + volume.iscsi().target_portal()->size() > target_bytes_max)
      out.invalid(name, "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if "
                        "iscsi.initiatorName is specified.");
    if (type == "ephemeral" && !found && !pod_name.empty() && !name.empty()) {
      auto claim = fmt::format("{}-{}", pod_name, *name);
      for (auto& why : is_dns_subdomain(claim))
        out.invalid(name, fmt::format("PVC name \"{}\": {}", claim, why));
    }
    found = true;
  }
  if (!found) out.required(volume, "must specify a volume type");
}

} // namespace

std::map<std::string_view, const json::object*>
check_volumes(report& out, const list_field<corev1::volume_field>& volumes, const json::object* pod) {
  std::map<std::string_view, const json::object*> good;
  std::set<std::string> created;
  auto pod_name = *metav1::object_meta_field(pod ? *pod : no_object).name();
  for (const auto& volume : volumes)
    if (!pod_name.empty() && volume.ephemeral().raw()) created.insert(fmt::format("{}-{}", pod_name, *volume.name()));
  for (const auto& volume : volumes) {
    auto before = out.size();
    const auto name = volume.name();
    check_source_of_pod(out, volume, pod_name, !pod);
    check_required_name(out, name, is_dns_label);
    if (good.contains(*name)) out.duplicate(name);
    if (out.size() == before) good[*name] = volume.if_object();
    const auto claim = volume.persistent_volume_claim().claim_name();
    if (created.contains(std::string(*claim)))
      out.invalid(claim, "must not reference a PVC that gets created for an ephemeral volume");
  }
  return good;
}

} // namespace troupe::policies::validation
