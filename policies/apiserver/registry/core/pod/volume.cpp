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

void check_size_limit(report& out, const field_path& at, const json::object& source) {
  auto limit = api::string_at(source, {"sizeLimit"});
  if (limit.starts_with('-')) out.forbidden(at / "sizeLimit", "SizeLimit field must be a valid resource quantity");
}

void check_keyed(report& out, const field_path& at, const json::object& source, std::string_view name) {
  check_required(out, at, source, name);
  check_file_mode(out, at, source, "defaultMode");
  check_file_owner(out, at, source, "defaultUser");
  for (const auto& [item_at, item] : objects_in(at, source, "items"))
    check_key_to_path(out, item_at, item);
}

} // namespace

void check_host_path(report& out, const field_path& at, const json::object& source) {
  auto path = api::string_at(source, {"path"});
  if (path.empty()) return out.required(at / "path");
  check_no_backsteps(out, at / "path", path);
  check_optional_one_of(
      out, at, source, "type",
      {"", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket"});
}

namespace {

void check_claim_template(report& out, const field_path& at, const json::object& source) {
  auto* claim = api::object_at(source, {"volumeClaimTemplate"});
  if (!claim) return out.required(at / "volumeClaimTemplate");
  auto entry = at / "volumeClaimTemplate";
  if (auto* metadata = api::object_at(*claim, {"metadata"})) {
    auto meta = entry / "metadata";
    check_annotations(out, meta / "annotations", api::object_at(*metadata, {"annotations"}));
    check_labels(out, meta / "labels", api::object_at(*metadata, {"labels"}));
    for (auto& member : *metadata)
      if (member.key() != "labels" && member.key() != "annotations" && !member.value().is_null())
        out.forbidden(meta / std::string_view(member.key()), "cannot be set");
  }
  check_claim_spec(out, entry / "spec", object_or_empty(*claim, {"spec"}));
}

void check_git(report& out, const field_path& at, const json::object& source) {
  check_required(out, at, source, "repository");
  check_local_path(out, at / "directory", api::string_at(source, {"directory"}));
}

void check_image(report& out, const field_path& at, const json::object& source, bool of_template) {
  if (!of_template) check_required(out, at, source, "reference");
  check_one_of(out, at / "pullPolicy", api::string_at(source, {"pullPolicy"}), {"Always", "IfNotPresent", "Never"});
}

void check_one_source(report& out, const field_path& at, std::string_view type, const json::object& source,
                      const volume_owner& owner, bool of_template) {
  if (type == "emptyDir")
    check_size_limit(out, at, source);
  else if (type == "hostPath")
    check_host_path(out, at, source);
  else if (type == "gitRepo")
    check_git(out, at, source);
  else if (type == "secret")
    check_keyed(out, at, source, "secretName");
  else if (type == "configMap")
    check_keyed(out, at, source, "name");
  else if (type == "projected")
    check_projected(out, at, source);
  else if (type == "ephemeral")
    check_claim_template(out, at, source);
  else if (type == "persistentVolumeClaim")
    check_required(out, at, source, "claimName");
  else if (type == "image")
    check_image(out, at, source, of_template);
  else if (type == "downwardAPI") {
    check_file_mode(out, at, source, "defaultMode");
    check_file_owner(out, at, source, "defaultUser");
    for (const auto& file : objects_in(api::array_at(source, {"items"})))
      check_downward_file(out, at, file);
  } else
    check_remote_source(out, at, type, source, owner);
}

void check_source_of_pod(report& out, const field_path& at, const json::object& volume, std::string_view pod_name,
                         bool of_template) {
  auto name = api::string_at(volume, {"name"});
  bool found = false;
  for (auto type : types) {
    auto* source = api::object_at(volume, {type});
    if (!source) continue;
    if (found)
      out.forbidden(at / surplus_place(type), "may not specify more than 1 volume type");
    else
      check_one_source(out, at / rule_place(type), type, *source, {name}, of_template);
    constexpr std::size_t target_bytes_max = 64;
    if (type == "iscsi" && !absent(*source, "initiatorName") &&
        name.size() + 1 + api::string_at(*source, {"targetPortal"}).size() > target_bytes_max)
      out.invalid(at / "name", name,
                  "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if "
                  "iscsi.initiatorName is specified.");
    if (type == "ephemeral" && !found && !pod_name.empty() && !name.empty()) {
      auto claim = fmt::format("{}-{}", pod_name, name);
      for (auto& why : is_dns_subdomain(claim))
        out.invalid(at / "name", name, fmt::format("PVC name \"{}\": {}", claim, why));
    }
    found = true;
  }
  if (!found) out.required(at, "must specify a volume type");
}

} // namespace

std::map<std::string_view, const json::object*> check_volumes(report& out, const field_path& list,
                                                              const json::array* volumes, const json::object* pod) {
  std::map<std::string_view, const json::object*> good;
  std::set<std::string> created;
  auto pod_name = pod ? api::string_at(*pod, {"name"}) : std::string_view();
  for (const auto& volume : objects_in(volumes))
    if (!pod_name.empty() && volume.contains("ephemeral"))
      created.insert(fmt::format("{}-{}", pod_name, api::string_at(volume, {"name"})));
  for (const auto& [at, volume] : objects_in(list, volumes)) {
    auto before = out.size();
    auto name = api::string_at(volume, {"name"});
    check_source_of_pod(out, at, volume, pod_name, !pod);
    check_required_name(out, at / "name", name, is_dns_label);
    if (good.contains(name)) out.duplicate(at / "name", name);
    if (out.size() == before) good[name] = &volume;
    auto claim = api::string_at(volume, {"persistentVolumeClaim", "claimName"});
    if (created.contains(std::string(claim)))
      out.invalid(at / "persistentVolumeClaim.claimName", claim,
                  "must not reference a PVC that gets created for an ephemeral volume");
  }
  return good;
}

} // namespace troupe::policies::validation
