#include "policies/api/list_index.hpp"
#include "policies/api/quantity.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

constexpr std::array<std::string_view, 9> environment_fields{
    "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName", "spec.serviceAccountName",
    "status.hostIP", "status.hostIPs",     "status.podIP", "status.podIPs"};
constexpr std::array<std::string_view, 5> volume_fields{"metadata.annotations", "metadata.labels", "metadata.name",
                                                        "metadata.namespace", "metadata.uid"};
constexpr std::array<std::string_view, 2> whole_maps{"metadata.annotations", "metadata.labels"};
/// Known fields that no reference may name; other paths fail to convert.
constexpr std::array<std::string_view, 3> useless_fields{"spec.restartPolicy", "spec.schedulerName", "status.phase"};
constexpr std::array<std::string_view, 6> resource_fields{
    "limits.cpu",   "limits.ephemeral-storage",   "limits.memory",
    "requests.cpu", "requests.ephemeral-storage", "requests.memory"};

void check_key_reference(report& out, const corev1::config_map_key_selector_field& reference) {
  check_format(out, reference.name(), is_dns_subdomain);
  check_required_name(out, reference.key(), is_config_key);
}

void check_file_reference(report& out, const corev1::file_key_selector_field& reference) {
  const auto path = reference.path();
  check_required_name(out, reference.key(), is_environment_name);
  check_required_name(out, reference.volume_name(), is_dns_label);
  if (path.empty())
    out.required(path);
  else
    check_no_backsteps(out, path, *path);
}

void check_value_source(report& out, const corev1::env_var_source_field& source, bool has_value) {
  int sources = 0;
  if (const auto field = source.field_ref()) {
    ++sources;
    check_field_reference(out, field, field_reference::environment);
  }
  if (const auto resource = source.resource_field_ref()) {
    ++sources;
    check_resource_reference(out, resource, field_reference::environment);
  }
  for (const auto& reference :
       {source.config_map_key_ref(), field_cast<corev1::config_map_key_selector_field>(source.secret_key_ref())})
    if (reference) {
      ++sources;
      check_key_reference(out, reference);
    }
  if (const auto file = source.file_key_ref()) {
    ++sources;
    check_file_reference(out, file);
  }
  constexpr std::string_view nothing;
  if (sources == 0)
    out.invalid(
        source, nothing,
        "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`");
  else if (has_value)
    out.invalid(source, nothing, "may not be specified when `value` is not empty");
  else if (sources > 1)
    out.invalid(source, nothing, "may not have more than one field specified at a time");
}

void check_import(report& out, const field_path& list, const corev1::env_from_source_field& import) {
  check_name_unless_empty(out, import.prefix(), is_environment_name);
  int sources = 0;
  for (const auto& reference :
       {import.config_map_ref(), field_cast<corev1::config_map_env_source_field>(import.secret_ref())})
    if (reference) {
      ++sources;
      check_required_name(out, reference.name(), is_dns_subdomain);
    }
  constexpr std::string_view nothing;
  if (sources == 0)
    out.invalid(list, nothing, "must specify one of: `configMapRef` or `secretRef`");
  else if (sources > 1)
    out.invalid(list, nothing, "may not have more than one field specified at a time");
}

void check_divisor(report& out, const corev1::resource_field_selector_field& reference, std::string_view resource) {
  auto divisor = api::quantity::parse(reference.divisor().value_or("0"));
  if (!divisor || divisor->zero()) return;
  auto text = divisor->text();
  constexpr std::array<std::string_view, 13> sizes{"1",   "1k",  "1M",  "1G",  "1T",  "1P", "1E",
                                                   "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei"};
  auto name = resource.substr(std::min(resource.find('.') + 1, resource.size()));
  if (name == "cpu") {
    if (text != "1m" && text != "1")
      out.invalid(reference.divisor(), resource, "only divisor's values 1m and 1 are supported with the cpu resource");
  } else if (!contains(sizes, text)) {
    auto what = name == "memory" ? "memory" : name == "ephemeral-storage" ? "local ephemeral storage" : "hugepages";
    out.invalid(
        reference.divisor(), resource,
        fmt::format("only divisor's values {} are supported with the {} resource", fmt::join(sizes, ", "), what));
  }
}

} // namespace

void check_field_reference(report& out, const corev1::object_field_selector_field& reference, field_reference where) {
  if (reference.api_version().empty()) return out.required(reference.api_version());
  const auto path = reference.field_path();
  if (path.empty()) return out.required(path);
  if (auto version = *reference.api_version(); version != "v1")
    return out.invalid(path, fmt::format("error converting fieldPath: unsupported pod version: {}", version));
  if (path->ends_with("']")) {
    auto open = path->find("['");
    auto map = path->substr(0, open);
    auto subscript =
        open == std::string_view::npos ? std::string_view() : path->substr(open + 2, path->size() - open - 4);
    if (contains(whole_maps, map)) {
      const auto key = map == "metadata.annotations" ? text::lower(subscript) : std::string(subscript);
      return out.invalid(reference, key, is_qualified_name(key));
    }
    return out.invalid(path,
                       fmt::format("error converting fieldPath: field label does not support subscript: {}", *path));
  }
  const auto label = path == "spec.host" ? "spec.nodeName" : *path;
  if (!contains(environment_fields, label) && !contains(whole_maps, label) && !contains(useless_fields, label))
    return out.invalid(path, fmt::format("error converting fieldPath: field label not supported: {}", label));
  bool environment = where == field_reference::environment;
  if (environment && !contains(environment_fields, label)) out.not_supported(path, label, environment_fields);
  if (!environment && !contains(volume_fields, label)) out.not_supported(path, label, volume_fields);
}

void check_resource_reference(report& out, const corev1::resource_field_selector_field& reference,
                              field_reference where) {
  const auto resource = reference.resource();
  if (where == field_reference::volume && reference.container_name().empty())
    out.required(reference.container_name());
  else if (resource.empty())
    out.required(resource);
  else if (!contains(resource_fields, *resource) && !resource->starts_with("requests.hugepages-") &&
           !resource->starts_with("limits.hugepages-"))
    out.not_supported(resource, *resource, resource_fields);
  else
    check_divisor(out, reference, *resource);
}

void check_variable_files(report& out, const corev1::pod_spec_field& spec) {
  const api::list_index volumes(spec.volumes().if_array(), {"name"});
  for (const auto& list : container_lists(spec))
    for (const auto& container : list)
      for (const auto& variable : container.env()) {
        const auto reference = variable.value_from().file_key_ref();
        if (!reference) continue;
        const auto name = reference.volume_name();
        const auto* volume = volumes.find(*name);
        if (!volume)
          out.not_found(name);
        else if (absent(*volume, "emptyDir"))
          out.invalid(name, "referenced volume must be of type emptyDir");
      }
}

void check_environment(report& out, const corev1::container_field& container) {
  for (const auto& variable : container.env()) {
    check_required_name(out, variable.name(), is_environment_name);
    if (const auto source = variable.value_from()) check_value_source(out, source, !variable.value().empty());
  }
  for (const auto& import : container.env_from())
    check_import(out, container.env_from(), import);
}

} // namespace troupe::policies::validation
