#include "policies/apiserver/registry/core/pod/volume_source.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::validation {

namespace {

using rule = void (*)(report& out, const field_path& at, const json::object& source, const volume_owner& owner);

void check_range(report& out, const field_path& at, const json::object& in, std::string_view name,
                 std::string_view why) {
  constexpr int most = 255;
  if (auto number = api::int_at(in, {name}); number < 0 || number > most) out.invalid(at / name, number, why);
}
constexpr std::string_view lun_range = "must be between 0 and 255, inclusive",
                           partition_range = "must be between 1 and 255, inclusive";

/// `secretRef`; in a PersistentVolume it names the namespace, too.
void check_secret_reference(report& out, const field_path& at, const json::object& source, bool with_namespace) {
  auto* secret = api::object_at(source, {"secretRef"});
  if (!secret) return;
  check_required(out, at / "secretRef", *secret, "name");
  if (with_namespace) check_required(out, at / "secretRef", *secret, "namespace");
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

void check_iscsi(report& out, const field_path& at, const json::object& source, const volume_owner& owner) {
  auto portal = api::string_at(source, {"targetPortal"}), iqn = api::string_at(source, {"iqn"});
  constexpr std::size_t bytes_max = 64;
  constexpr std::string_view too_long =
      "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters "
      "if iscsi.initiatorName is specified.";
  const bool named = !absent(source, "initiatorName"), long_name = owner.name.size() + 1 + portal.size() > bytes_max;
  if (portal.empty()) out.required(at / "targetPortal");
  if (owner.persistent && named && long_name) out.invalid(at / "targetportal", portal, too_long);
  if (iqn.empty())
    out.required(at / "iqn");
  else
    check_initiator(out, at / "iqn", iqn, owner.persistent);
  check_range(out, at, source, "lun", lun_range);
  if ((api::bool_at(source, {"chapAuthDiscovery"}) || api::bool_at(source, {"chapAuthSession"})) &&
      absent(source, "secretRef"))
    out.required(at / "secretRef");
  if (owner.persistent) check_secret_reference(out, at, source, false);
  if (named) check_initiator(out, at / "initiatorname", api::string_at(source, {"initiatorName"}), owner.persistent);
}

void check_fibre_channel(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  const bool targets = has_items(source, {"targetWWNs"}), ids = has_items(source, {"wwids"});
  if (!targets && !ids) out.required(at / "targetWWNs", "must specify either targetWWNs or wwids, but not both");
  if (targets && ids)
    out.invalid(at / "targetWWNs", source.if_contains("targetWWNs"),
                "targetWWNs and wwids can not be specified simultaneously");
  if (targets && absent(source, "lun"))
    out.required(at / "lun", "lun is required if targetWWNs is specified");
  else if (targets)
    check_range(out, at, source, "lun", lun_range);
}

void check_gce_disk(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  check_required(out, at, source, "pdName");
  check_range(out, at, source, "partition", partition_range);
}

void check_aws_disk(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  check_required(out, at, source, "volumeID");
  check_range(out, at, source, "partition", partition_range);
}

void check_nfs(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  check_required(out, at, source, "server");
  check_required(out, at, source, "path");
  if (auto path = api::string_at(source, {"path"}); !path.starts_with('/'))
    out.invalid(at / "path", path, "must be an absolute path");
}

void check_gluster(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  check_required(out, at, source, "endpoints");
  check_required(out, at, source, "path");
  if (absent(source, "endpointsNamespace")) return;
  auto ns = api::string_at(source, {"endpointsNamespace"});
  if (ns.empty())
    out.invalid(at / "endpointsNamespace", ns, "if the endpointnamespace is set, it must be a valid namespace name");
  else
    out.invalid(at / "endpointsNamespace", ns, is_dns_label(ns));
}

void check_flocker(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  auto name = api::string_at(source, {"datasetName"}), uuid = api::string_at(source, {"datasetUUID"});
  if (name.empty() && uuid.empty()) out.required(at, "one of datasetName and datasetUUID is required");
  if (!name.empty() && !uuid.empty())
    out.invalid(at, "resource", "datasetName and datasetUUID can not be specified simultaneously");
  if (name.find('/') != name.npos) out.invalid(at / "datasetName", name, "must not contain '/'");
}

void check_monitors(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  if (!has_items(source, {"monitors"})) out.required(at / "monitors");
}

void check_rbd(report& out, const field_path& at, const json::object& source, const volume_owner& owner) {
  check_monitors(out, at, source, owner);
  check_required(out, at, source, "image");
}

void check_cinder(report& out, const field_path& at, const json::object& source, const volume_owner& owner) {
  check_required(out, at, source, "volumeID");
  check_secret_reference(out, at, source, owner.persistent);
}

/// `host:port`, with an IPv6 address in brackets.
bool names_port(std::string_view text) {
  auto colon = text.rfind(':');
  if (colon == text.npos) return false;
  auto host = text.substr(0, colon);
  if (host.starts_with('[')) return host.ends_with(']') && host.find_first_of("[]", 1) == host.size() - 1;
  return host.find_first_of(":[]") == host.npos;
}

void check_quobyte(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  constexpr std::string_view pairs = "must be a host:port pair or multiple pairs separated by commas";
  constexpr std::size_t tenant_bytes_max = 64;
  auto registry = api::string_at(source, {"registry"});
  if (registry.empty())
    out.required(at / "registry", pairs);
  else if (api::string_at(source, {"tenant"}).size() > tenant_bytes_max)
    out.required(at / "tenant", "must be a UUID and may not exceed a length of 64 characters");
  else
    for (const auto address : text::split(registry, ','))
      if (!names_port(address)) out.invalid(at / "registry", registry, pairs);
  check_required(out, at, source, "volume");
}

void check_flex(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  check_required(out, at, source, "driver");
  auto options = at / "options";
  for (const auto [key, value] : api::string_map(api::object_at(source, {"options"}))) {
    const auto ns = "." + text::lower(key.substr(0, key.find('/')));
    if (ns.ends_with(".kubernetes.io") || ns.ends_with(".k8s.io"))
      out.invalid(options.key(key), key, "kubernetes.io and k8s.io namespaces are reserved");
  }
}

void check_azure_file(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  check_required(out, at, source, "secretName");
  check_required(out, at, source, "shareName");
  if (!absent(source, "secretNamespace")) check_required(out, at, source, "secretNamespace");
}

void check_azure_disk(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  check_required(out, at, source, "diskName");
  check_required(out, at, source, "diskURI");
  check_optional_one_of(out, at, source, "cachingMode", {"None", "ReadOnly", "ReadWrite"});
  check_optional_one_of(out, at, source, "kind", {"Dedicated", "Managed", "Shared"});
  if (absent(source, "kind")) return;
  auto uri = api::string_at(source, {"diskURI"});
  const bool managed = api::string_at(source, {"kind"}) == "Managed";
  if (managed && !uri.starts_with("/subscriptions/"))
    out.not_supported(
        at / "diskURI", uri,
        {"/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}"});
  if (!managed && !uri.starts_with("https://"))
    out.not_supported(at / "diskURI", uri,
                      {"https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd"});
}

void check_scale_io(report& out, const field_path& at, const json::object& source, const volume_owner&) {
  for (auto name : {"gateway", "system", "volumeName"})
    check_required(out, at, source, name);
}

void check_storage_os(report& out, const field_path& at, const json::object& source, const volume_owner& owner) {
  check_required_name(out, at / "volumeName", api::string_at(source, {"volumeName"}), is_dns_label);
  check_name_unless_empty(out, at, source, "volumeNamespace", is_dns_label);
  check_secret_reference(out, at, source, owner.persistent);
}

void check_csi(report& out, const field_path& at, const json::object& source, const volume_owner& owner) {
  check_driver_name(out, at / "driver", api::string_at(source, {"driver"}));
  if (!owner.persistent) {
    auto* secret = api::object_at(source, {"nodePublishSecretRef"});
    auto name = secret ? api::string_at(*secret, {"name"}) : std::string_view();
    if (secret && name.empty()) out.required(at / "nodePublishSecretRef.name");
    if (!name.empty()) out.invalid(at / "name", name, is_dns_subdomain(name));
    return;
  }
  check_required(out, at, source, "volumeHandle");
  for (auto which :
       {"controllerPublishSecretRef", "controllerExpandSecretRef", "nodePublishSecretRef", "nodeExpandSecretRef"})
    if (auto* secret = api::object_at(source, {which})) {
      auto secret_at = at / which;
      check_required_name(out, secret_at / "name", api::string_at(*secret, {"name"}), is_dns_subdomain);
      check_required_name(out, secret_at / "namespace", api::string_at(*secret, {"namespace"}), is_dns_label);
    }
}

struct entry {
  std::string_view type;
  rule check;
  std::string_view required = {}; ///< the one member that matters where there is no other rule
};
constexpr entry source_rules[] = {
    {"gcePersistentDisk", check_gce_disk},
    {"awsElasticBlockStore", check_aws_disk},
    {"nfs", check_nfs},
    {"iscsi", check_iscsi},
    {"glusterfs", check_gluster},
    {"flocker", check_flocker},
    {"rbd", check_rbd},
    {"cinder", check_cinder},
    {"cephfs", check_monitors},
    {"quobyte", check_quobyte},
    {"fc", check_fibre_channel},
    {"flexVolume", check_flex},
    {"azureFile", check_azure_file},
    {"vsphereVolume", nullptr, "volumePath"},
    {"photonPersistentDisk", nullptr, "pdID"},
    {"portworxVolume", nullptr, "volumeID"},
    {"azureDisk", check_azure_disk},
    {"storageos", check_storage_os},
    {"scaleIO", check_scale_io},
    {"csi", check_csi},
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
      check_required(out, at, source, known.required);
}

} // namespace troupe::policies::validation
