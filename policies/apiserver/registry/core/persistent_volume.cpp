#include "policies/api/schema/equality.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/pod/volume_source.hpp"
#include "policies/apiserver/registry/core/volume_columns.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void set_persistent_volume(json::object& body) {
  fill_blank(api::ensure_object(body, {"status"}), "phase", "Pending");
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  fill_blank(*spec, "persistentVolumeReclaimPolicy", "Retain");
  fill_absent(*spec, "volumeMode", "Filesystem");
  set_volume_source(*spec);
  normalize_quantities(*spec, "capacity");
}

void create_volume(json::object& body, const context& ctx) {
  body["status"] = json::object{{"phase", "Pending"}, {"lastPhaseTransitionTime", api::format_time(ctx.now)}};
}

void update_volume(std::string_view subresource, json::object& body, const json::object& old, const context& ctx) {
  if (subresource != "status") return;
  constexpr std::string_view name = "lastPhaseTransitionTime";
  auto since = api::string_at(body, {"status", name}), was = api::string_at(old, {"status", name});
  const bool changed =
      corev1::persistent_volume(body).status().phase() != corev1::persistent_volume(old).status().phase();
  // A time that the request brings along counts.
  if (changed && (since.empty() || since == was))
    api::set_at(body, {"status", name}, json::value(api::format_time(ctx.now)));
  else if (!changed && since.empty() && !was.empty())
    api::set_at(body, {"status", name}, json::value(was));
}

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

void check_capacity(report& out, const corev1::persistent_volume_spec_field& spec) {
  const auto capacity = spec.capacity();
  if (capacity.document().empty()) out.required(capacity);
  if (!capacity.document().contains("storage") || capacity.document().size() > 1)
    out.add_shown(api::field_error_type::not_supported, capacity,
                  capacity ? json::serialize(capacity.document()) : "null", "supported values: \"storage\"");
  for (auto& member : capacity.document())
    if (auto amount = read_quantity(out, capacity.key(member.key()), member.value());
        amount && (amount->negative() || amount->zero()))
      out.invalid(capacity.key(member.key()), amount->text(), "must be greater than zero");
}

void check_local(report& out, const corev1::persistent_volume_spec_field& spec) {
  if (const auto path = spec.local().path(); path.empty())
    out.required(path);
  else
    check_no_backsteps(out, path, *path);
  if (!spec.node_affinity()) out.required(spec.node_affinity(), "Local volume requires node affinity");
}

void check_source(report& out, const corev1::persistent_volume_spec_field& spec, std::string_view name) {
  bool found = false;
  for (auto type : sources) {
    auto* source = api::object_at(spec.document(), {type});
    if (!source) continue;
    auto at = spec / rule_place(type);
    // Kubernetes doesn't mind another source beside this one.
    if (found && type != "flexVolume")
      out.forbidden(spec / surplus_place(type), "may not specify more than 1 volume type");
    else if (type == "hostPath")
      check_host_path(out, at, *source);
    else if (type == "local")
      check_local(out, spec);
    else
      check_remote_source(out, at, type, *source, {name, true});
    found = true;
  }
  if (!found) out.required(spec, "must specify a volume type");
}

void check_node_affinity_update(report& out, const json::object& spec, const json::object& old) {
  auto* now = spec.if_contains("nodeAffinity");
  if (!schema::equal_at(schema::builtin_type("core.v1.PersistentVolumeSpec"), spec, old, {"nodeAffinity"}))
    out.invalid_shown(field_path("nodeAffinity"), shown_as("core.v1.VolumeNodeAffinity", now),
                      std::string(immutable) + ", except for updating from beta label to GA");
}

void check_attributes_class(report& out, const corev1::persistent_volume_spec_field& spec) {
  if (!spec.volume_attributes_class_name().is_set()) return;
  check_required_name(out, spec.volume_attributes_class_name(), is_dns_subdomain, "an empty string is disallowed");
  if (!spec.csi().is_set()) out.required(spec.csi(), "has to be specified when using volumeAttributesClassName");
}

void check_persistent_volume(report& out, const json::object& body) {
  const corev1::persistent_volume_field volume(body);
  const auto spec = volume.spec();
  if (spec.access_modes().empty()) out.required(spec.access_modes());
  check_access_modes(out, spec.access_modes(), spec.document());
  check_capacity(out, spec);
  check_optional_one_of(out, spec.persistent_volume_reclaim_policy(), {"Delete", "Recycle", "Retain"});
  if (const auto required = spec.node_affinity().required())
    check_node_selector(out, required, required.document(), true);
  else if (spec.node_affinity())
    out.required(required, "must specify required node constraints");
  check_source(out, spec, *volume.metadata().name());
  if (spec.host_path().path() == "/" && spec.persistent_volume_reclaim_policy() == "Recycle")
    out.forbidden(spec.persistent_volume_reclaim_policy(), "may not be 'recycle' for a hostPath mount of '/'");
  check_name_unless_empty(out, spec.storage_class_name(), is_dns_subdomain);
  check_optional_one_of(out, spec.volume_mode(), {"Block", "Filesystem"});
  check_attributes_class(out, spec);
}

void check_persistent_volume_update(report& out, const json::object& body, const json::object& old) {
  auto &spec = spec_of(body), &before = spec_of(old);
  auto source = source_of(spec), old_source = source_of(before);
  // A volume of the local provisioner can move to another node.
  const bool movable = corev1::persistent_volume(old).spec().csi().driver() == volumes::local_provisioner;
  if (const auto* node = api::find(source, {"csi", "volumeAttributes", volumes::node_attribute}); node && movable)
    api::set_at(old_source, {"csi", "volumeAttributes", volumes::node_attribute}, *node);
  // A secret for growing the volume may be added later.
  if (api::object_at(old_source, {"csi"}) && !api::find(old_source, {"csi", "controllerExpandSecretRef"}))
    api::erase_at(source, {"csi", "controllerExpandSecretRef"});
  if (!schema::equal(schema::builtin_type("core.v1.PersistentVolumeSpec"), source, old_source))
    out.forbidden(spec_at / "persistentvolumesource",
                  "spec.persistentvolumesource is immutable after creation\n" +
                      difference_of("core.v1.PersistentVolumeSource", json::value(old_source), json::value(source)));
  check_immutable(out, field_path("volumeMode"), spec.if_contains("volumeMode"), before.if_contains("volumeMode"));
  if (!movable && !absent(before, "nodeAffinity")) check_node_affinity_update(out, spec, before);
  if (!absent(before, "volumeAttributesClassName") && absent(spec, "volumeAttributesClassName"))
    out.forbidden(spec_at / "volumeAttributesClassName", "update from non-nil value to nil is forbidden");
}

void warn_persistent_volume(texts& out, const change& c) {
  const auto spec = corev1::persistent_volume_field(c.body).spec();
  for (auto [key, text] :
       {std::pair{"volume.beta.kubernetes.io/storage-class",
                  R"(deprecated since v1.8; use "storageClassName" attribute instead)"},
        {"volume.beta.kubernetes.io/mount-options", R"(deprecated since v1.31; use "mountOptions" attribute instead)"}})
    if (c.annotated(key)) say(out, annotations_at.key(key), text);
  if (spec.persistent_volume_reclaim_policy() == "Recycle")
    say(out, spec.persistent_volume_reclaim_policy(),
        "The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.");
  for (const auto& term : spec.node_affinity().required().node_selector_terms())
    about_node_term(out, term, term.document(), term_values::taken);
  for (auto [name, text] : {std::pair{"cephfs", "deprecated in v1.28, non-functional in v1.31+"},
                            {"photonPersistentDisk", "deprecated in v1.11, non-functional in v1.16+"},
                            {"scaleIO", "deprecated in v1.16, non-functional in v1.22+"},
                            {"storageos", "deprecated in v1.22, non-functional in v1.25+"},
                            {"glusterfs", "deprecated in v1.25, non-functional in v1.26+"},
                            {"rbd", "deprecated in v1.28, non-functional in v1.31+"}})
    if (!absent(c.spec(), name)) say(out, spec / (name == std::string_view("storageos") ? "storageOS" : name), text);
}

json::value volume_claim(const row& r) {
  const auto claim = corev1::persistent_volume(r.body).spec().claim_ref();
  if (!claim) return "";
  return json::value(fmt::format("{}/{}", claim.ns(), claim.name()));
}

constexpr column volume_columns[] = {
    name_column,
    {"Capacity", "string", "", 0, "Size of the volume.",
     [](const row& r) { return json::value(scalar_text(find(r.body, {"spec", "capacity", "storage"}), "0")); }},
    {"Access Modes", "string", "", 0, "Access modes of the volume.",
     [](const row& r) { return json::value(access_modes(array_at(r.body, {"spec", "accessModes"}))); }},
    {"Reclaim Policy", "string", "", 0, "Reclaim policy of the volume.",
     cell([](corev1::persistent_volume volume) { return volume.spec().persistent_volume_reclaim_policy(); })},
    {"Status", "string", "", 0, "Phase of the volume.", volume_phase},
    {"Claim", "string", "", 0, "Claim that the volume is bound to.", volume_claim},
    class_column,
    attributes_column,
    {"Reason", "string", "", 0, "Reason for the volume's phase.",
     cell([](corev1::persistent_volume volume) { return volume.status().reason(); })},
    age_column,
    mode_column,
};

} // namespace

kind persistent_volume_kind() {
  return {.defaults = set_persistent_volume,
          .valid = {.always = check_persistent_volume, .update = check_persistent_volume_update},
          .prepare = {.create = create_volume, .update = update_volume},
          .warn = warn_persistent_volume,
          .columns = table_columns<volume_columns>};
}

} // namespace troupe::policies::kinds
