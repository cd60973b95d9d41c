#include "policies/apiserver/registry/core/pod/volume_source.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::validation {

namespace {

using rule = void (*)(report& out, const field_path& at, const json::object& source, const volume_owner& owner);

void check_range(report& out, const int_field& number, std::string_view detail) {
  constexpr int most = 255;
  if (*number < 0 || *number > most) out.invalid(number, detail);
}
constexpr std::string_view lun_range = "must be between 0 and 255, inclusive",
                           partition_range = "must be between 1 and 255, inclusive";

/// `secretRef`; in a PersistentVolume it names the namespace, too.
void check_secret_reference(report& out, const object_field& reference, bool with_namespace) {
  if (!reference) return;
  const auto secret = field_cast<corev1::secret_reference_field>(reference);
  check_required(out, secret.name());
  if (with_namespace) check_required(out, secret.ns());
}

/// `iqn.2001-04.com.example:storage`, the rest after the colon without blanks and `,;*&$|`.
bool well_formed_iqn(std::string_view text) {
  constexpr std::string_view shape = "iqn.dddd-dd.";
  if (text.size() <= shape.size()) return false;
  for (std::size_t i = 0; i < shape.size(); ++i)
    if (shape[i] == 'd' ? text[i] < '0' || text[i] > '9' : text[i] != shape[i]) return false;
  text.remove_prefix(shape.size());
  auto colon = text.find(':');
  if (colon == 0 || colon == text.npos || colon + 1 == text.size()) return false;
  auto domain = text.substr(0, colon);
  return std::all_of(domain.begin(), domain.end(), [](char c) { return text::is_alnum(c) || c == '-' || c == '.'; }) &&
         text.find_first_of(",;*&$| \t\n\r\f\v") == text.npos;
}

void check_initiator(report& out, const field_path& at, std::string_view name, bool persistent) {
  auto has_id = [&](std::size_t digits) {
    return name.size() == 4 + digits && std::all_of(name.begin() + 4, name.end(), text::is_alnum);
  };
  const bool iqn = name.starts_with("iqn"), eui = name.starts_with("eui"), naa = name.starts_with("naa");
  if (!iqn && !eui && !naa)
    out.invalid(at, name, persistent ? "must be valid format" : "must be valid format starting with iqn, eui, or naa");
  else if (iqn ? !well_formed_iqn(name) : !has_id(eui ? 16 : 32))
    out.invalid(at, name, "must be valid format");
}

void check_iscsi(report& out, const corev1::iscsi_persistent_volume_source_field& source, const volume_owner& owner) {
  const auto portal = source.target_portal(), iqn = source.iqn();
  constexpr std::size_t bytes_max = 64;
  constexpr std::string_view too_long =
      "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters "
      "if iscsi.initiatorName is specified.";
  const bool named = source.initiator_name().is_set(), long_name = owner.name.size() + 1 + portal->size() > bytes_max;
  check_required(out, portal);
  if (owner.persistent && named && long_name) out.invalid(source / "targetportal", *portal, too_long);
  if (iqn.empty())
    out.required(iqn);
  else
    check_initiator(out, iqn, *iqn, owner.persistent);
  check_range(out, source.lun(), lun_range);
  if ((*source.chap_auth_discovery() || *source.chap_auth_session()) && !source.secret_ref().is_set())
    out.required(source.secret_ref());
  if (owner.persistent) check_secret_reference(out, source.secret_ref(), false);
  if (named) check_initiator(out, source / "initiatorname", *source.initiator_name(), owner.persistent);
}

void check_fibre_channel(report& out, const corev1::fc_volume_source_field& source, const volume_owner&) {
  const bool targets = !source.target_wwns().empty(), ids = !source.wwids().empty();
  if (!targets && !ids) out.required(source.target_wwns(), "must specify either targetWWNs or wwids, but not both");
  if (targets && ids)
    out.invalid(source.target_wwns(), source.target_wwns().raw(),
                "targetWWNs and wwids can not be specified simultaneously");
  if (targets && !source.lun().is_set())
    out.required(source.lun(), "lun is required if targetWWNs is specified");
  else if (targets)
    check_range(out, source.lun(), lun_range);
}

void check_gce_disk(report& out, const corev1::gce_persistent_disk_volume_source_field& source, const volume_owner&) {
  check_required(out, source.pd_name());
  check_range(out, source.partition(), partition_range);
}

void check_aws_disk(report& out, const corev1::aws_elastic_block_store_volume_source_field& source,
                    const volume_owner&) {
  check_required(out, source.volume_id());
  check_range(out, source.partition(), partition_range);
}

void check_nfs(report& out, const corev1::nfs_volume_source_field& source, const volume_owner&) {
  check_required(out, source.server());
  check_required(out, source.path());
  if (const auto path = source.path(); !path->starts_with('/')) out.invalid(path, "must be an absolute path");
}

void check_gluster(report& out, const corev1::glusterfs_persistent_volume_source_field& source, const volume_owner&) {
  check_required(out, source.endpoints());
  check_required(out, source.path());
  if (!source.endpoints_namespace().is_set()) return;
  const auto ns = source.endpoints_namespace();
  if (ns.empty())
    out.invalid(ns, "if the endpointnamespace is set, it must be a valid namespace name");
  else
    check_format(out, ns, is_dns_label);
}

void check_flocker(report& out, const corev1::flocker_volume_source_field& source, const volume_owner&) {
  const auto name = source.dataset_name(), uuid = source.dataset_uuid();
  if (name.empty() && uuid.empty()) out.required(source, "one of datasetName and datasetUUID is required");
  if (!name.empty() && !uuid.empty())
    out.invalid(source, "resource", "datasetName and datasetUUID can not be specified simultaneously");
  if (name->find('/') != std::string_view::npos) out.invalid(name, "must not contain '/'");
}

void check_monitors(report& out, const corev1::ceph_fs_volume_source_field& source, const volume_owner&) {
  if (source.monitors().empty()) out.required(source.monitors());
}

void check_rbd(report& out, const corev1::rbd_volume_source_field& source, const volume_owner& owner) {
  check_monitors(out, field_cast<corev1::ceph_fs_volume_source_field>(source), owner);
  check_required(out, source.image());
}

void check_cinder(report& out, const corev1::cinder_persistent_volume_source_field& source, const volume_owner& owner) {
  check_required(out, source.volume_id());
  check_secret_reference(out, source.secret_ref(), owner.persistent);
}

/// `host:port`, with an IPv6 address in brackets.
bool names_port(std::string_view text) {
  auto colon = text.rfind(':');
  if (colon == text.npos) return false;
  auto host = text.substr(0, colon);
  if (host.starts_with('[')) return host.ends_with(']') && host.find_first_of("[]", 1) == host.size() - 1;
  return host.find_first_of(":[]") == host.npos;
}

void check_quobyte(report& out, const corev1::quobyte_volume_source_field& source, const volume_owner&) {
  constexpr std::string_view pairs = "must be a host:port pair or multiple pairs separated by commas";
  constexpr std::size_t tenant_bytes_max = 64;
  const auto registry = source.registry();
  if (registry.empty())
    out.required(registry, pairs);
  else if (source.tenant()->size() > tenant_bytes_max)
    out.required(source.tenant(), "must be a UUID and may not exceed a length of 64 characters");
  else
    for (const auto address : text::split(*registry, ','))
      if (!names_port(address)) out.invalid(registry, pairs);
  check_required(out, source.volume());
}

void check_flex(report& out, const corev1::flex_volume_source_field& source, const volume_owner&) {
  check_required(out, source.driver());
  const auto options = source.options();
  for (const auto [key, value] : api::string_map(options.raw())) {
    const auto ns = "." + text::lower(key.substr(0, key.find('/')));
    if (ns.ends_with(".kubernetes.io") || ns.ends_with(".k8s.io"))
      out.invalid(options.key(key), key, "kubernetes.io and k8s.io namespaces are reserved");
  }
}

void check_azure_file(report& out, const corev1::azure_file_persistent_volume_source_field& source,
                      const volume_owner&) {
  check_required(out, source.secret_name());
  check_required(out, source.share_name());
  if (source.secret_namespace().is_set()) check_required(out, source.secret_namespace());
}

void check_azure_disk(report& out, const corev1::azure_disk_volume_source_field& source, const volume_owner&) {
  check_required(out, source.disk_name());
  check_required(out, source.disk_uri());
  check_optional_one_of(out, source.caching_mode(), {"None", "ReadOnly", "ReadWrite"});
  check_optional_one_of(out, source.kind(), {"Dedicated", "Managed", "Shared"});
  if (!source.kind().is_set()) return;
  const auto uri = source.disk_uri();
  const bool managed = source.kind() == "Managed";
  if (managed && !uri->starts_with("/subscriptions/"))
    out.not_supported(
        uri, *uri, {"/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}"});
  if (!managed && !uri->starts_with("https://"))
    out.not_supported(uri, *uri, {"https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd"});
}

void check_scale_io(report& out, const corev1::scale_io_volume_source_field& source, const volume_owner&) {
  for (const auto& name : {source.gateway(), source.system(), source.volume_name()})
    check_required(out, name);
}

void check_storage_os(report& out, const corev1::storage_os_persistent_volume_source_field& source,
                      const volume_owner& owner) {
  check_required_name(out, source.volume_name(), is_dns_label);
  check_name_unless_empty(out, source.volume_namespace(), is_dns_label);
  check_secret_reference(out, source.secret_ref(), owner.persistent);
}

void check_csi(report& out, const corev1::csi_persistent_volume_source_field& source, const volume_owner& owner) {
  check_driver_name(out, source.driver(), *source.driver());
  if (!owner.persistent) {
    const auto secret = source.node_publish_secret_ref();
    const auto name = secret.name();
    if (secret && name.empty()) out.required(name);
    if (!name.empty()) out.invalid(source / "name", *name, is_dns_subdomain(*name));
    return;
  }
  check_required(out, source.volume_handle());
  for (const auto& secret : {source.controller_publish_secret_ref(), source.controller_expand_secret_ref(),
                             source.node_publish_secret_ref(), source.node_expand_secret_ref()})
    if (secret) {
      check_required_name(out, secret.name(), is_dns_subdomain);
      check_required_name(out, secret.ns(), is_dns_label);
    }
}

/// Passes the source as the field view that `Check` takes.
template <auto Check>
void as_rule(report& out, const field_path& at, const json::object& source, const volume_owner& owner) {
  Check(out, {at, source}, owner);
}

struct entry {
  std::string_view type;
  rule check;
  std::string_view required = {}; ///< the one member that matters where there is no other rule
};
constexpr entry source_rules[] = {
    {"gcePersistentDisk", as_rule<check_gce_disk>},
    {"awsElasticBlockStore", as_rule<check_aws_disk>},
    {"nfs", as_rule<check_nfs>},
    {"iscsi", as_rule<check_iscsi>},
    {"glusterfs", as_rule<check_gluster>},
    {"flocker", as_rule<check_flocker>},
    {"rbd", as_rule<check_rbd>},
    {"cinder", as_rule<check_cinder>},
    {"cephfs", as_rule<check_monitors>},
    {"quobyte", as_rule<check_quobyte>},
    {"fc", as_rule<check_fibre_channel>},
    {"flexVolume", as_rule<check_flex>},
    {"azureFile", as_rule<check_azure_file>},
    {"vsphereVolume", nullptr, "volumePath"},
    {"photonPersistentDisk", nullptr, "pdID"},
    {"portworxVolume", nullptr, "volumeID"},
    {"azureDisk", as_rule<check_azure_disk>},
    {"storageos", as_rule<check_storage_os>},
    {"scaleIO", as_rule<check_scale_io>},
    {"csi", as_rule<check_csi>},
};

} // namespace

std::string_view rule_place(std::string_view type) noexcept {
  return type == "gcePersistentDisk" ? "persistentDisk" : type;
}

std::string_view surplus_place(std::string_view type) noexcept {
  return type == "cephfs" ? "cephFS" : type == "downwardAPI" ? "downwarAPI" : type;
}

void check_remote_source(report& out, const field_path& at, std::string_view type, const json::object& source,
                         const volume_owner& owner) {
  for (auto& known : source_rules)
    if (known.type == type && known.check)
      known.check(out, at, source, owner);
    else if (known.type == type)
      check_required(out, string_field(at / known.required, source.if_contains(known.required)));
}

} // namespace troupe::policies::validation
