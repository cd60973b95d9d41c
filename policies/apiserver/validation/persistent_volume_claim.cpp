#include "policies/apiserver/validation/kinds.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/apiserver/validation/pod_spec.hpp"
#include "policies/apiserver/validation/resources.hpp"
#include <algorithm>

namespace troupe::policies::validation {

namespace {

void check_data_source(report& out, const field_path& at, const json::object& spec, std::string_view name) {
  auto* source = api::object_at(spec, {name});
  if (!source) return;
  auto entry = at / name;
  check_required(out, entry, *source, "name");
  check_required(out, entry, *source, "kind");
  auto group = api::string_at(*source, {"apiGroup"});
  if (group.empty() && api::string_at(*source, {"kind"}) != "PersistentVolumeClaim")
    out.invalid(entry, api::string_at(*source, {"kind"}),
                "must be 'PersistentVolumeClaim' when referencing the default apiGroup");
  if (!group.empty()) out.invalid(entry / "apiGroup", group, is_dns_subdomain(group));
  if (auto ns = api::string_at(*source, {"namespace"}); !ns.empty())
    out.invalid(entry / "namespace", ns, is_dns_label(ns));
}

void check_modes(report& out, const field_path& at, const json::object& spec) {
  auto* modes = api::array_at(spec, {"accessModes"});
  bool exclusive = false, others = false;
  for_each_string(modes, [&](std::size_t, std::string_view mode) {
    if (mode != "ReadOnlyMany" && mode != "ReadWriteMany" && mode != "ReadWriteOnce" && mode != "ReadWriteOncePod")
      out.not_supported(at, mode, {"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"});
    (mode == "ReadWriteOncePod" ? exclusive : others) = true;
  });
  if (exclusive && others) out.forbidden(at, "may not use ReadWriteOncePod with other access modes");
}

} // namespace

void check_claim_spec(report& out, const field_path& at, const json::object& spec) {
  if (auto* modes = api::array_at(spec, {"accessModes"}); !modes || modes->empty())
    out.required(at / "accessModes", "at least 1 access mode is required");
  check_label_selector(out, at / "selector", api::object_at(spec, {"selector"}));
  check_modes(out, at / "accessModes", spec);
  auto resources = at / "resources";
  auto* storage = api::find(spec, {"resources", "requests", "storage"});
  if (!storage)
    out.required(resources.key("storage"));
  else {
    auto requests = resources / "requests";
    auto storage_at = requests.key("storage");
    auto amount = read_quantity(out, storage_at, *storage);
    if (amount && (amount->negative() || amount->zero()))
      out.invalid(resources.key("storage"), amount->text(), "must be greater than zero");
  }
  if (auto name = api::string_at(spec, {"storageClassName"}); !name.empty())
    out.invalid(at / "storageClassName", name, is_dns_subdomain(name));
  check_optional_one_of(out, at, spec, "volumeMode", {"Block", "Filesystem"});
  check_data_source(out, at, spec, "dataSource");
  check_data_source(out, at, spec, "dataSourceRef");
  auto *source = api::object_at(spec, {"dataSource"}), *reference = api::object_at(spec, {"dataSourceRef"});
  if (source && reference) {
    auto same = [&](std::string_view name) {
      return api::string_at(*source, {name}) == api::string_at(*reference, {name});
    };
    if (!api::string_at(*reference, {"namespace"}).empty())
      out.invalid_shown(at, "{}", "may not be specified when dataSourceRef.namespace is specified");
    else if (!same("name") || !same("kind") || !same("apiGroup"))
      out.invalid_shown(at, "{}", "must match dataSourceRef");
  }
  if (auto name = api::string_at(spec, {"volumeAttributesClassName"}); !name.empty())
    out.invalid(at / "volumeAttributesClassName", name, is_dns_subdomain(name));
}

void check_persistent_volume_claim(report& out, const json::object& body) {
  static const json::object empty;
  auto* spec = api::object_at(body, {"spec"});
  check_claim_spec(out, spec_at, spec ? *spec : empty);
}

void check_persistent_volume_claim_update(report& out, const json::object& body, const json::object& previous) {
  auto *spec = api::object_at(body, {"spec"}), *old = api::object_at(previous, {"spec"});
  if (!spec || !old) return;
  auto rest = *spec, was = *old;
  auto take = [](json::object& to, const json::object& from, std::string_view name) {
    if (auto* value = from.if_contains(name))
      to[name] = *value;
    else
      to.erase(name);
  };
  // A volume and, where it was not said, a class may be given once.
  if (api::string_at(*old, {"volumeName"}).empty()) take(was, *spec, "volumeName");
  if (absent(*old, "storageClassName") && !absent(*spec, "storageClassName")) take(rest, *old, "storageClassName");
  auto *now = api::find(*spec, {"resources", "requests", "storage"}),
       *before = api::find(*old, {"resources", "requests", "storage"});
  if (api::string_at(previous, {"status", "phase"}) == "Bound") {
    if (before) api::set_at(rest, {"resources", "requests", "storage"}, *before);
    take(rest, *old, "volumeAttributesClassName");
  }
  if (!api::semantically_equal(rest, was))
    out.forbidden(
        spec_at,
        "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n" +
            difference_of("core.v1.PersistentVolumeClaimSpec", json::value(was), json::value(rest)));
  auto amount = [](const json::value* v) {
    return api::quantity::parse(v && v->is_string() ? std::string_view(v->get_string()) : "0")
        .value_or(api::quantity());
  };
  // A claim may shrink again while it is being grown, but never to what it already has.
  if (amount(now) < amount(before) && amount(now) <= amount(api::find(previous, {"status", "capacity", "storage"})))
    out.forbidden(spec_at / "resources.requests.storage", "field can not be less than status.capacity");
  check_immutable(out, field_path("volumeMode"), spec->if_contains("volumeMode"), old->if_contains("volumeMode"));
  if (api::string_at(previous, {"status", "currentVolumeAttributesClassName"}).empty()) return;
  constexpr std::string_view why = "is forbidden when status.currentVolumeAttributesClassName is not nil";
  if (absent(*spec, "volumeAttributesClassName"))
    out.forbidden(spec_at / "volumeAttributesClassName", "update to nil " + std::string(why));
  else if (api::string_at(*spec, {"volumeAttributesClassName"}).empty())
    out.forbidden(spec_at / "volumeAttributesClassName", "update to empty string " + std::string(why));
}

void check_persistent_volume_claim_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path at("status.capacity");
  if (auto* amounts = api::object_at(body, {"status", "capacity"}))
    for (auto& amount : *amounts)
      check_resource_amount(out, at.key(amount.key()), amount.key(), amount.value());
  // Only the storage of a claim is ever resized.
  auto check_name = [&](const field_path& of, std::string_view name) {
    const auto complaints = is_qualified_name(name);
    out.invalid(of, name, complaints);
    const bool foreign = complaints.empty() && is_native_resource(name) && name != "storage";
    if (foreign) out.not_supported(of, name, {"storage"});
    return complaints.empty() && !foreign;
  };
  constexpr field_path states_at("status.allocatedResourceStatuses"), allocated_at("status.allocatedResources");
  constexpr std::string_view states[] = {"ControllerResizeInProgress", "ControllerResizeInfeasible",
                                         "NodeResizeInProgress", "NodeResizeInfeasible", "NodeResizePending"};
  if (auto* resizes = api::object_at(body, {"status", "allocatedResourceStatuses"}))
    for (auto& resize : *resizes) {
      check_name(states_at, resize.key());
      auto* state = resize.value().if_string();
      if (!state || std::ranges::find(states, std::string_view(*state)) == std::end(states))
        out.not_supported(states_at, resize.key(), states);
    }
  if (auto* amounts = api::object_at(body, {"status", "allocatedResources"}))
    for (auto& amount : *amounts)
      if (check_name(allocated_at, amount.key()))
        check_resource_amount(out, allocated_at.key(amount.key()), "storage", amount.value());
}

} // namespace troupe::policies::validation
