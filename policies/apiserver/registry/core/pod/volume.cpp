#include "policies/apiserver/registry/certificates/signer_names.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/pod/volume_source.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

void check_no_backsteps(report& out, const field_path& at, std::string_view path) {
  for (auto rest = path; !rest.empty();)
    if (text::take_until(rest, '/') == "..") return out.invalid(at, path, "must not contain '..'");
}

void check_local_path(report& out, const field_path& at, std::string_view path) {
  if (path.starts_with('/')) out.invalid(at, path, "must be a relative path");
  check_no_backsteps(out, at, path);
}

namespace {

/// A local path that does not start with "..".
void check_local_free_path(report& out, const field_path& at, std::string_view path) {
  check_local_path(out, at, path);
  // "../" is the rule above.
  if (path.starts_with("..") && !path.starts_with("../")) out.invalid(at, path, "must not start with '..'");
}

void check_local_free_path(report& out, const string_field& path) { check_local_free_path(out, path, *path); }

} // namespace

void check_file_access(report& out, const int_field& mode, const int_field& user) {
  if (*mode < 0 || *mode > 0777) out.invalid(mode, "must be a number between 0 and 0777 (octal), both inclusive");
  out.invalid(user, is_user_id(*user));
}

void check_key_to_path(report& out, const corev1::key_to_path_field& item) {
  check_required(out, item.key());
  check_required(out, item.path());
  check_local_free_path(out, item.path());
  check_file_access(out, item.mode(), item.user());
}

void check_downward_file(report& out, const corev1::downward_api_volume_file_field& file) {
  check_required(out, file.path());
  check_local_free_path(out, file.path());
  const auto field = file.field_ref();
  const auto resource = file.resource_field_ref();
  if (field) {
    check_field_reference(out, field, field_reference::volume);
    if (resource) out.invalid(file, "resource", "fieldRef and resourceFieldRef can not be specified simultaneously");
  } else if (resource) {
    check_resource_reference(out, resource, field_reference::volume);
  } else {
    out.required(file, "one of fieldRef and resourceFieldRef is required");
  }
  check_file_access(out, file.mode(), file.user());
}

namespace {

void check_token(report& out, const field_path& projected,
                 const corev1::service_account_token_projection_field& token) {
  check_token_lifetime(out, token.expiration_seconds(), *token.expiration_seconds());
  auto path = *token.path();
  if (path.empty())
    out.required(projected / "path");
  else
    check_local_free_path(out, projected / "path", path);
}

void check_bundle_source(report& out, const corev1::cluster_trust_bundle_projection_field& source) {
  const bool by_name = source.name().is_set(), by_signer = source.signer_name().is_set();
  if (by_name && by_signer) {
    out.invalid_shown(source, json::serialize(source.document()), "only one of name and signerName may be used");
  } else if (by_name) {
    check_required(out, source.name(), "must be a valid object name");
    const auto name = source.name();
    const auto colon = name->rfind(':');
    for (const auto& error : is_trust_bundle_name(*name, name->substr(0, colon == std::string_view::npos ? 0 : colon)))
      out.invalid(name, "not a valid clustertrustbundlename: " + error);
    if (source.label_selector().is_set())
      out.invalid(source.label_selector(), source.label_selector().raw(),
                  "labelSelector must be unset if name is specified");
  } else if (by_signer) {
    check_signer(out, source.signer_name(), *source.signer_name());
    check_label_selector(out, source.label_selector());
  } else {
    out.required(source, "either name or signerName must be specified");
  }
  check_required(out, source.path());
  check_local_free_path(out, source.path());
}

std::array<string_field, 3> certificate_paths(const corev1::pod_certificate_projection_field& source) {
  return {source.credential_bundle_path(), source.key_path(), source.certificate_chain_path()};
}

void check_certificate_source(report& out, const corev1::pod_certificate_projection_field& source) {
  const auto signer = source.signer_name();
  check_signer(out, signer, *signer);
  check_signer_annotations(out, source.user_annotations(), source.user_annotations().if_object());
  check_supported(out, source.key_type(), {"RSA3072", "RSA4096", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519"});
  const auto seconds = source.max_expiration_seconds().value_or(pod_certificate_seconds_min);
  if (seconds < pod_certificate_seconds_min)
    out.invalid(source.max_expiration_seconds(), seconds, "if provided, maxExpirationSeconds must be >= 3600");
  if (const auto seconds_max = pod_certificate_seconds_max(*signer); seconds > seconds_max)
    out.invalid(source.max_expiration_seconds(), seconds,
                fmt::format("if provided, maxExpirationSeconds must be <= {}", seconds_max));
  bool has_path = false;
  for (const auto& path : certificate_paths(source)) {
    has_path = has_path || !path.empty();
    check_local_free_path(out, path);
  }
  if (!has_path)
    out.required(source, "specify at least one of credentialBundlePath, keyPath, and certificateChainPath");
}

} // namespace

void check_projected(report& out, const corev1::projected_volume_source_field& projected) {
  check_file_access(out, projected.default_mode(), projected.default_user());
  std::set<std::string_view> paths;
  auto claim_path = [&](std::string_view path, std::string_view shown_name) {
    if (!path.empty() && !paths.insert(path).second) out.invalid(projected, shown_name, "conflicting duplicate paths");
  };
  for (const auto& source : projected.sources()) {
    int types = 0;
    for (const auto& keyed : {source.secret(), field_cast<corev1::secret_projection_field>(source.config_map())}) {
      if (!keyed) continue;
      ++types;
      check_required(out, keyed.name());
      for (const auto& item : keyed.items()) {
        check_key_to_path(out, item);
        claim_path(*item.path(), *keyed.name());
      }
    }
    if (const auto downward = source.downward_api()) {
      ++types;
      for (const auto& file : downward.items()) {
        check_downward_file(out, {downward, file.document()});
        claim_path(*file.path(), *file.path());
      }
    }
    if (const auto token = source.service_account_token()) {
      ++types;
      check_token(out, projected, token);
    }
    if (const auto bundle = source.cluster_trust_bundle()) {
      ++types;
      check_bundle_source(out, bundle);
      claim_path(*bundle.path(), *bundle.path());
    }
    if (const auto certificate = source.pod_certificate()) {
      ++types;
      check_certificate_source(out, certificate);
      for (const auto& path : certificate_paths(certificate))
        claim_path(*path, *path);
    }
    for (const auto& user :
         {source.service_account_token().user(), source.cluster_trust_bundle().user(), source.pod_certificate().user()})
      out.invalid(user, is_user_id(*user));
    if (types > 1) out.forbidden(source, "may not specify more than 1 volume type per source");
  }
}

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
    if (!name.empty() && volume.document().size() == 2) break; // The volume has only its name and this source.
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
