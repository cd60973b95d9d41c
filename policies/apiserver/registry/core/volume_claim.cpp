#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/validation/metadata.hpp"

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
  check_name_unless_empty(out, entry, *source, "namespace", is_dns_label);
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

void check_claim_spec(report& out, const field_path& at, const json::object& spec) {
  if (!has_items(spec, {"accessModes"})) out.required(at / "accessModes", "at least 1 access mode is required");
  check_label_selector(out, at / "selector", api::object_at(spec, {"selector"}));
  check_access_modes(out, at / "accessModes", spec);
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
  check_name_unless_empty(out, at, spec, "storageClassName", is_dns_subdomain);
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
  check_name_unless_empty(out, at, spec, "volumeAttributesClassName", is_dns_subdomain);
}

} // namespace troupe::policies::validation
