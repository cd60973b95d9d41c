#include "policies/api/schema/internal_form.hpp"
#include "policies/api/schema/zero.hpp"
#include <algorithm>
#include <string>
#include <vector>

namespace troupe::policies::schema {

namespace {

struct odd_name {
  std::string_view name, go;
  std::string_view type = {}; ///< the only type where it is called so; empty for all
};
/// Names whose first letter is not all that Go writes differently.
constexpr odd_name odd_names[] = {
    {"apiGroup", "APIGroup"},
    {"apiVersion", "APIVersion"},
    {"awsElasticBlockStore", "AWSElasticBlockStore"},
    {"cephfs", "CephFS"},
    {"chapAuthDiscovery", "DiscoveryCHAPAuth"},
    {"chapAuthSession", "SessionCHAPAuth"},
    {"csi", "CSI"},
    {"diskURI", "DataDiskURI"},
    {"dnsConfig", "DNSConfig"},
    {"dnsPolicy", "DNSPolicy"},
    {"endpoints", "EndpointsName", "GlusterfsVolumeSource"},
    {"endpoints", "EndpointsName", "GlusterfsPersistentVolumeSource"},
    {"fc", "FC"},
    {"fsGroup", "FSGroup"},
    {"fsGroupChangePolicy", "FSGroupChangePolicy"},
    {"fsType", "FSType"},
    {"gcePersistentDisk", "GCEPersistentDisk"},
    {"gmsaCredentialSpec", "GMSACredentialSpec"},
    {"gmsaCredentialSpecName", "GMSACredentialSpecName"},
    {"grpc", "GRPC"},
    {"httpGet", "HTTPGet"},
    {"httpHeaders", "HTTPHeaders"},
    {"image", "RBDImage", "RBDVolumeSource"},
    {"image", "RBDImage", "RBDPersistentVolumeSource"},
    {"ip", "IP"},
    {"iqn", "IQN"},
    {"iscsi", "ISCSI"},
    {"iscsiInterface", "ISCSIInterface"},
    {"monitors", "CephMonitors", "RBDVolumeSource"},
    {"monitors", "CephMonitors", "RBDPersistentVolumeSource"},
    {"nfs", "NFS"},
    {"oci", "OCI"},
    {"os", "OS"},
    {"pdName", "PDName"},
    {"pool", "RBDPool", "RBDVolumeSource"},
    {"pool", "RBDPool", "RBDPersistentVolumeSource"},
    {"rbd", "RBD"},
    {"seLinuxChangePolicy", "SELinuxChangePolicy"},
    {"seLinuxOptions", "SELinuxOptions"},
    {"sslEnabled", "SSLEnabled"},
    {"storageos", "StorageOS"},
    {"tcpSocket", "TCPSocket"},
    {"tty", "TTY"},
    {"uid", "UID"},
    {"user", "RadosUser", "RBDVolumeSource"},
    {"user", "RadosUser", "RBDPersistentVolumeSource"},
    {"wwids", "WWIDs"},
};

struct moved {
  std::string_view type, name, behind;
};
/// Fields that lie elsewhere than in the form that clients see.
constexpr moved places[] = {
    {"PodSpec", "setHostnameAsFQDN", "subdomain"},
    {"PodSpec", "preemptionPolicy", "priority"},
    {"PodSpec", "overhead", "runtimeClassName"},
    {"PodSecurityContext", "fsGroupChangePolicy", "fsGroup"},
    {"Volume", "quobyte", "rbd"},
    {"PersistentVolumeSpec", "quobyte", "rbd"},
    {"PersistentVolumeSpec", "flexVolume", "iscsi"},
    {"PersistentVolumeSource", "quobyte", "rbd"},
    {"PersistentVolumeSource", "flexVolume", "iscsi"},
};

/// What a pod's spec has and its security context holds inside of the server.
constexpr std::string_view of_host[] = {"hostNetwork", "hostPID", "hostIPC", "shareProcessNamespace", "hostUsers"};

std::string go_name(const type_info& type, std::string_view name) {
  for (auto& known : odd_names)
    if (known.name == name && (known.type.empty() || known.type == type.short_name)) return std::string(known.go);
  std::string out(name);
  if (!out.empty() && out[0] >= 'a' && out[0] <= 'z') out[0] = static_cast<char>(out[0] - 32);
  return out;
}

bool is_versioned(const type_info& type) { return type.name.find(".apimachinery.") != std::string_view::npos; }

std::vector<const field_info*> fields_of(const type_info& type) {
  std::vector<const field_info*> out;
  const bool pod = type.short_name == "PodSpec";
  for (auto& field : type.fields)
    if (!pod || (field.name != "serviceAccount" && std::ranges::find(of_host, field.name) == std::end(of_host)))
      out.push_back(&field);
  auto find = [&](std::string_view name) {
    return std::ranges::find(out, name, [](auto* field) { return field->name; });
  };
  for (auto& move : places) {
    if (move.type != type.short_name || find(move.name) == out.end()) continue;
    auto* field = *find(move.name);
    out.erase(find(move.name));
    out.insert(std::next(find(move.behind)), field);
  }
  return out;
}

json::value shown(const json::value* value, const value_info& type, bool pointer);

json::object shown_struct(const json::object& from, const type_info& type) {
  json::object out;
  for (auto* field : fields_of(type)) {
    auto* value = from.if_contains(field->name);
    // Metadata is part of the struct itself.
    if (field->name == "metadata") {
      if (auto* members = value ? value->if_object() : nullptr)
        for (auto& member : *members)
          out.emplace(member.key(), member.value());
      continue;
    }
    const bool always = type.short_name == "PodSpec" && field->name == "securityContext";
    // The one number that is a pointer only for clients.
    const bool is_plain = type.short_name == "ServiceAccountTokenProjection" && field->name == "expirationSeconds";
    const bool pointer = field->pointer && !is_plain && !always;
    auto& shown_value = out[go_name(type, field->name)] = shown(value, field->value, pointer);
    if (!always) continue;
    json::object context;
    for (auto name : of_host) {
      auto* flag = from.if_contains(name);
      const bool optional = name == "shareProcessNamespace" || name == "hostUsers";
      context[go_name(type, name)] = flag ? *flag : optional ? json::value() : json::value(false);
    }
    if (auto* members = shown_value.if_object())
      for (auto& member : *members)
        context.emplace(member.key(), std::move(member.value()));
    shown_value = std::move(context);
  }
  return out;
}

json::value unset(const value_info& type) {
  switch (type.kind) {
  case value_kind::object:
    return is_versioned(*type.type) ? json::object() : shown_struct({}, *type.type);
  case value_kind::bytes:
    return nullptr;
  default:
    return zero_element(type);
  }
}

json::value shown(const json::value* value, const value_info& type, bool pointer) {
  if (!value || value->is_null()) return pointer ? json::value() : unset(type);
  if (auto* members = value->if_object(); members && type.kind == value_kind::object)
    return is_versioned(*type.type) ? *value : json::value(shown_struct(*members, *type.type));
  if (auto* members = value->if_object(); members && type.kind == value_kind::map) {
    json::object out;
    for (auto& member : *members)
      out.emplace(member.key(), shown(&member.value(), *type.element, false));
    return out;
  }
  if (auto* items = value->if_array(); items && type.kind == value_kind::array) {
    json::array out;
    for (auto& item : *items)
      out.push_back(shown(&item, *type.element, false));
    return out;
  }
  return *value;
}

} // namespace

json::value internal_form(const json::value& document, const type_info& type) {
  auto* members = document.if_object();
  return members ? json::value(shown_struct(*members, type)) : document;
}

} // namespace troupe::policies::schema
