#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/validation/metadata.hpp"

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
