#include "policies/api/schema/equality.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/volume_columns.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <algorithm>

namespace troupe::policies::validation {

namespace {

void check_data_source(report& out, const corev1::typed_object_reference_field& source) {
  if (!source) return;
  check_required(out, source.name());
  check_required(out, source.kind());
  const auto group = source.api_group();
  if (group.empty() && source.kind() != "PersistentVolumeClaim")
    out.invalid(source, *source.kind(), "must be 'PersistentVolumeClaim' when referencing the default apiGroup");
  check_name_unless_empty(out, group, is_dns_subdomain);
  check_name_unless_empty(out, source.ns(), is_dns_label);
}

} // namespace

void check_access_modes(report& out, const field_path& at, const json::object& spec) {
  auto* modes = api::array_at(spec, {"accessModes"});
  bool exclusive = false, others = false;
  for (const auto mode : strings_in(modes)) {
    check_supported(out, at, mode, {"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"});
    (mode == "ReadWriteOncePod" ? exclusive : others) = true;
  }
  if (exclusive && others) out.forbidden(at, "may not use ReadWriteOncePod with other access modes");
}

void check_claim_spec(report& out, const field_path& at, const json::object& document) {
  const corev1::persistent_volume_claim_spec_field spec(at, document);
  if (spec.access_modes().empty()) out.required(spec.access_modes(), "at least 1 access mode is required");
  check_label_selector(out, spec.selector());
  check_access_modes(out, spec.access_modes(), spec.document());
  const auto resources = spec.resources();
  const auto requests = resources.requests();
  auto* storage = requests.document().if_contains("storage");
  if (!storage)
    out.required(resources.key("storage"));
  else {
    auto amount = read_quantity(out, requests.key("storage"), *storage);
    if (amount && (amount->negative() || amount->zero()))
      out.invalid(resources.key("storage"), amount->text(), "must be greater than zero");
  }
  check_name_unless_empty(out, spec.storage_class_name(), is_dns_subdomain);
  check_optional_one_of(out, spec.volume_mode(), {"Block", "Filesystem"});
  const auto source = field_cast<corev1::typed_object_reference_field>(spec.data_source());
  const auto reference = spec.data_source_ref();
  check_data_source(out, source);
  check_data_source(out, reference);
  if (source && reference) {
    if (!reference.ns().empty())
      out.invalid_shown(spec, "{}", "may not be specified when dataSourceRef.namespace is specified");
    else if (*source.name() != *reference.name() || *source.kind() != *reference.kind() ||
             *source.api_group() != *reference.api_group())
      out.invalid_shown(spec, "{}", "must match dataSourceRef");
  }
  check_name_unless_empty(out, spec.volume_attributes_class_name(), is_dns_subdomain);
}

} // namespace troupe::policies::validation

namespace troupe::policies::kinds {

namespace {

/// dataSource and dataSourceRef say the same, and only known kinds may be in the older one.
void align_data_sources(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  const auto source = corev1::persistent_volume_claim_spec(spec).data_source();
  const auto reference = corev1::persistent_volume_claim_spec(spec).data_source_ref();
  if (source && !reference) {
    const auto group = source.api_group().value_or("");
    const bool known = (group.empty() && source.kind() == "PersistentVolumeClaim") ||
                       (group == "snapshot.storage.k8s.io" && source.kind() == "VolumeSnapshot");
    if (!known) return static_cast<void>(spec->erase("dataSource"));
    (*spec)["dataSourceRef"] = json::value(source.document());
  } else if (reference && !source && reference.ns().value_or("").empty()) {
    (*spec)["dataSource"] = json::value(reference.document());
  }
}

void create_claim(json::object& body, const context&) { align_data_sources(body); }

void update_claim(std::string_view subresource, json::object& body, const json::object&, const context&) {
  if (subresource.empty()) align_data_sources(body);
}

void check_persistent_volume_claim(report& out, const json::object& body) {
  check_claim_spec(out, spec_at, spec_of(body));
}

constexpr std::string_view class_annotation = "volume.beta.kubernetes.io/storage-class";

/// The annotation overrides `storageClassName` for provisioning and quota, so it can only move into that field.
/// Returns whether this update may set the field.
bool check_class_annotation(report& out, const json::object& body, const json::object& old) {
  const auto spec = corev1::persistent_volume_claim_field(body).spec();
  const auto now = corev1::persistent_volume_claim(body).annotations();
  const auto before = corev1::persistent_volume_claim(old).annotations();
  const bool sets_field = !corev1::persistent_volume_claim_field(old).spec().storage_class_name().is_set() &&
                          spec.storage_class_name().is_set();
  const bool may_set =
      sets_field && (!before.contains(class_annotation) || before[class_annotation] == *spec.storage_class_name());
  const bool moves = may_set && !now.contains(class_annotation);
  if (!moves && now[class_annotation] != before[class_annotation])
    out.invalid(annotations_at / class_annotation, now[class_annotation], immutable);
  return may_set;
}

void check_persistent_volume_claim_update(report& out, const json::object& body, const json::object& previous) {
  const auto spec = corev1::persistent_volume_claim_field(body).spec(),
             old = corev1::persistent_volume_claim_field(previous).spec();
  if (!spec || !old) return;
  auto rest = spec.document(), was = old.document();
  // A volume and, where it was not said, a class may be given once.
  if (old.volume_name().empty()) take(was, spec.document(), "volumeName");
  if (check_class_annotation(out, body, previous)) take(rest, old.document(), "storageClassName");
  auto* now = api::find(spec.document(), {"resources", "requests", "storage"});
  auto* before = api::find(old.document(), {"resources", "requests", "storage"});
  if (corev1::persistent_volume_claim_field(previous).status().phase() == "Bound") {
    if (before) api::set_at(rest, {"resources", "requests", "storage"}, *before);
    take(rest, old.document(), "volumeAttributesClassName");
  }
  if (!schema::equal(schema::builtin_type("core.v1.PersistentVolumeClaimSpec"), rest, was))
    out.forbidden(
        spec,
        "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n" +
            difference_of("core.v1.PersistentVolumeClaimSpec", json::value(was), json::value(rest)));
  auto amount = [](const json::value* v) {
    return api::quantity::parse(v && v->is_string() ? std::string_view(v->get_string()) : "0")
        .value_or(api::quantity());
  };
  // A claim may shrink again while it is being grown, but never to what it already has.
  if (amount(now) < amount(before) && amount(now) <= amount(api::find(previous, {"status", "capacity", "storage"})))
    out.forbidden(spec / "resources.requests.storage", "field can not be less than status.capacity");
  check_immutable(out, field_path("volumeMode"), spec.volume_mode().raw(), old.volume_mode().raw());
  if (corev1::persistent_volume_claim_field(previous).status().current_volume_attributes_class_name().empty()) return;
  if (same(spec.document(), old.document(), "volumeAttributesClassName")) return;
  constexpr std::string_view why = "is forbidden when status.currentVolumeAttributesClassName is not nil";
  if (!spec.volume_attributes_class_name().is_set())
    out.forbidden(spec.volume_attributes_class_name(), "update to nil " + std::string(why));
  else if (spec.volume_attributes_class_name().empty())
    out.forbidden(spec.volume_attributes_class_name(), "update to empty string " + std::string(why));
}

void check_persistent_volume_claim_status(report& out, const json::object& body, const json::object&) {
  const auto status = corev1::persistent_volume_claim_field(body).status();
  const auto capacity = status.capacity();
  for (auto& amount : capacity.document())
    check_resource_amount(out, capacity.key(amount.key()), amount.key(), amount.value());
  // Only the storage of a claim is ever resized.
  auto check_name = [&](const field_path& of, std::string_view name) {
    const auto complaints = is_qualified_name(name);
    out.invalid(of, name, complaints);
    const bool foreign = complaints.empty() && is_native_resource(name) && name != "storage";
    if (foreign) out.not_supported(of, name, {"storage"});
    return complaints.empty() && !foreign;
  };
  const auto statuses = status.allocated_resource_statuses();
  const auto allocated = status.allocated_resources();
  constexpr std::string_view states[] = {"ControllerResizeInProgress", "ControllerResizeInfeasible",
                                         "NodeResizeInProgress", "NodeResizeInfeasible", "NodeResizePending"};
  for (auto& resize : statuses.document()) {
    check_name(statuses, resize.key());
    auto* state = resize.value().if_string();
    if (!state || std::ranges::find(states, std::string_view(*state)) == std::end(states))
      out.not_supported(statuses, resize.key(), states);
  }
  for (auto& amount : allocated.document())
    if (check_name(allocated, amount.key()))
      check_resource_amount(out, allocated.key(amount.key()), "storage", amount.value());
}

void warn_persistent_volume_claim(texts& out, const change& c) {
  if (c.annotated(class_annotation))
    say(out, annotations_at.key(class_annotation),
        R"(deprecated since v1.8; use "storageClassName" attribute instead)");
  about_claim(out, spec_at, c.spec());
}

bool bound(const row& r) { return !corev1::persistent_volume_claim(r.body).spec().volume_name().empty(); }

constexpr column claim_columns[] = {
    name_column,
    {"Status", "string", "", 0, "Phase of the claim.", volume_phase},
    {"Volume", "string", "", 0, "Volume that the claim is bound to.",
     cell([](corev1::persistent_volume_claim claim) { return claim.spec().volume_name(); })},
    {"Capacity", "string", "", 0, "Size of the volume.",
     [](const row& r) {
       return json::value(bound(r) ? scalar_text(find(r.body, {"status", "capacity", "storage"}), "0") : std::string());
     }},
    {"Access Modes", "string", "", 0, "Access modes of the bound volume.",
     [](const row& r) {
       return json::value(bound(r) ? access_modes(array_at(r.body, {"status", "accessModes"})) : std::string());
     }},
    class_column,
    attributes_column,
    age_column,
    mode_column,
};

} // namespace

kind persistent_volume_claim_kind() {
  return {.defaults = set_persistent_volume_claim,
          .valid = {.always = check_persistent_volume_claim,
                    .update = check_persistent_volume_claim_update,
                    .status = check_persistent_volume_claim_status},
          .prepare = {.create = create_claim, .update = update_claim},
          .warn = warn_persistent_volume_claim,
          .columns = table_columns<claim_columns>};
}

} // namespace troupe::policies::kinds
