#include "policies/apiserver/validation/kinds.hpp"
#include "policies/apiserver/validation/pod_spec.hpp"
#include "policies/apiserver/validation/replica_rules.hpp"
#include "policies/apiserver/validation/resources.hpp"
#include "policies/apiserver/validation/volume_source.hpp"

namespace troupe::policies::validation {

namespace {

/// The types in the order in which Kubernetes looks for them.
constexpr std::string_view sources[] = {"hostPath",
                                        "gcePersistentDisk",
                                        "awsElasticBlockStore",
                                        "glusterfs",
                                        "flocker",
                                        "nfs",
                                        "rbd",
                                        "quobyte",
                                        "cephfs",
                                        "iscsi",
                                        "cinder",
                                        "fc",
                                        "flexVolume",
                                        "azureFile",
                                        "vsphereVolume",
                                        "photonPersistentDisk",
                                        "portworxVolume",
                                        "azureDisk",
                                        "scaleIO",
                                        "local",
                                        "storageos",
                                        "csi"};

/// The members of the spec that say where the data is.
json::object source_of(const json::object& spec) {
  json::object out;
  for (auto name : sources)
    if (auto* source = spec.if_contains(name); source && !source->is_null()) out[name] = *source;
  return out;
}

void check_modes(report& out, const json::object& spec) {
  auto at = spec_at / "accessModes";
  auto* modes = api::array_at(spec, {"accessModes"});
  if (!modes || modes->empty()) return out.required(at);
  bool exclusive = false, others = false;
  for_each_string(modes, [&](std::size_t, std::string_view mode) {
    if (mode != "ReadOnlyMany" && mode != "ReadWriteMany" && mode != "ReadWriteOnce" && mode != "ReadWriteOncePod")
      out.not_supported(at, mode, {"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"});
    (mode == "ReadWriteOncePod" ? exclusive : others) = true;
  });
  if (exclusive && others) out.forbidden(at, "may not use ReadWriteOncePod with other access modes");
}

void check_capacity(report& out, const json::object& spec) {
  auto at = spec_at / "capacity";
  auto* capacity = api::object_at(spec, {"capacity"});
  if (!capacity || capacity->empty()) out.required(at);
  if (!capacity || !capacity->contains("storage") || capacity->size() > 1)
    out.add_shown(api::field_error_type::not_supported, at, capacity ? json::serialize(*capacity) : "null",
                  "supported values: \"storage\"");
  if (capacity)
    for (auto& member : *capacity)
      if (auto amount = read_quantity(out, at.key(member.key()), member.value());
          amount && (amount->negative() || amount->zero()))
        out.invalid(at.key(member.key()), amount->text(), "must be greater than zero");
}

void check_local(report& out, const json::object& spec, const json::object& source) {
  auto at = spec_at / "local";
  if (auto path = api::string_at(source, {"path"}); path.empty())
    out.required(at / "path");
  else
    check_no_backsteps(out, at / "path", path);
  if (!api::object_at(spec, {"nodeAffinity"}))
    out.required(spec_at / "nodeAffinity", "Local volume requires node affinity");
}

void check_source(report& out, const json::object& spec, std::string_view name) {
  bool found = false;
  for (auto type : sources) {
    auto* source = api::object_at(spec, {type});
    if (!source) continue;
    auto at = spec_at / rule_place(type);
    // Kubernetes doesn't mind another source beside this one.
    if (found && type != "flexVolume")
      out.forbidden(spec_at / surplus_place(type), "may not specify more than 1 volume type");
    else if (type == "hostPath")
      check_host_path(out, at, *source);
    else if (type == "local")
      check_local(out, spec, *source);
    else
      check_remote_source(out, at, type, *source, {name, true});
    found = true;
  }
  if (!found) out.required(spec_at, "must specify a volume type");
}

void check_node_affinity_update(report& out, const json::object& spec, const json::object& old) {
  auto *now = spec.if_contains("nodeAffinity"), *before = old.if_contains("nodeAffinity");
  if (!now || !api::semantically_equal(*now, *before))
    out.invalid_shown(field_path("nodeAffinity"), shown_as("core.v1.VolumeNodeAffinity", now),
                      std::string(immutable) + ", except for updating from beta label to GA");
}

void check_attributes_class(report& out, const json::object& spec) {
  if (absent(spec, "volumeAttributesClassName")) return;
  auto at = spec_at / "volumeAttributesClassName";
  if (auto name = api::string_at(spec, {"volumeAttributesClassName"}); name.empty())
    out.required(at, "an empty string is disallowed");
  else
    out.invalid(at, name, is_dns_subdomain(name));
  if (absent(spec, "csi")) out.required(spec_at / "csi", "has to be specified when using volumeAttributesClassName");
}

} // namespace

void check_persistent_volume(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  check_modes(out, spec);
  check_capacity(out, spec);
  check_optional_one_of(out, spec_at, spec, "persistentVolumeReclaimPolicy", {"Delete", "Recycle", "Retain"});
  if (auto* affinity = api::object_at(spec, {"nodeAffinity"})) {
    auto at = spec_at / "nodeAffinity";
    if (auto* required = api::object_at(*affinity, {"required"}))
      check_node_selector(out, at / "required", *required, true);
    else
      out.required(at / "required", "must specify required node constraints");
  }
  check_source(out, spec, api::string_at(body, {"metadata", "name"}));
  if (api::string_at(spec, {"hostPath", "path"}) == "/" &&
      api::string_at(spec, {"persistentVolumeReclaimPolicy"}) == "Recycle")
    out.forbidden(spec_at / "persistentVolumeReclaimPolicy", "may not be 'recycle' for a hostPath mount of '/'");
  if (auto name = api::string_at(spec, {"storageClassName"}); !name.empty())
    out.invalid(spec_at / "storageClassName", name, is_dns_subdomain(name));
  check_optional_one_of(out, spec_at, spec, "volumeMode", {"Block", "Filesystem"});
  check_attributes_class(out, spec);
}

void check_persistent_volume_update(report& out, const json::object& body, const json::object& old) {
  auto &spec = spec_of(body), &before = spec_of(old);
  auto source = source_of(spec), old_source = source_of(before);
  // A secret for growing the volume may be added later.
  if (api::object_at(old_source, {"csi"}) && !api::find(old_source, {"csi", "controllerExpandSecretRef"}))
    api::erase_at(source, {"csi", "controllerExpandSecretRef"});
  if (!api::semantically_equal(source, old_source))
    out.forbidden(spec_at / "persistentvolumesource",
                  "spec.persistentvolumesource is immutable after creation\n" +
                      difference_of("core.v1.PersistentVolumeSource", json::value(old_source), json::value(source)));
  check_immutable(out, field_path("volumeMode"), spec.if_contains("volumeMode"), before.if_contains("volumeMode"));
  if (!absent(before, "nodeAffinity")) check_node_affinity_update(out, spec, before);
  if (!absent(before, "volumeAttributesClassName") && absent(spec, "volumeAttributesClassName"))
    out.forbidden(spec_at / "volumeAttributesClassName", "update from non-nil value to nil is forbidden");
}

} // namespace troupe::policies::validation
