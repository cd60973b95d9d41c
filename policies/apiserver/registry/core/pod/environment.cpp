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

void check_key_reference(report& out, const field_path& at, const json::object& reference) {
  auto name = api::string_at(reference, {"name"});
  out.invalid(at / "name", name, is_dns_subdomain(name));
  check_required_name(out, at / "key", api::string_at(reference, {"key"}), is_config_key);
}

void check_file_reference(report& out, const field_path& at, const json::object& reference) {
  auto path = api::string_at(reference, {"path"});
  check_required_name(out, at / "key", api::string_at(reference, {"key"}), is_environment_name);
  check_required_name(out, at / "volumeName", api::string_at(reference, {"volumeName"}), is_dns_label);
  if (path.empty())
    out.required(at / "path");
  else
    check_no_backsteps(out, at / "path", path);
}

void check_value_source(report& out, const field_path& at, const json::object& source, bool has_value) {
  int sources = 0;
  if (auto* field = api::object_at(source, {"fieldRef"})) {
    ++sources;
    check_field_reference(out, at / "fieldRef", *field, field_reference::environment);
  }
  if (auto* resource = api::object_at(source, {"resourceFieldRef"})) {
    ++sources;
    check_resource_reference(out, at / "resourceFieldRef", *resource, field_reference::environment);
  }
  for (auto name : {"configMapKeyRef", "secretKeyRef"})
    if (auto* reference = api::object_at(source, {name})) {
      ++sources;
      check_key_reference(out, at / name, *reference);
    }
  if (auto* file = api::object_at(source, {"fileKeyRef"})) {
    ++sources;
    check_file_reference(out, at / "fileKeyRef", *file);
  }
  constexpr std::string_view nothing;
  if (sources == 0)
    out.invalid(
        at, nothing,
        "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`");
  else if (has_value)
    out.invalid(at, nothing, "may not be specified when `value` is not empty");
  else if (sources > 1)
    out.invalid(at, nothing, "may not have more than one field specified at a time");
}

void check_import(report& out, const field_path& list, const field_path& at, const json::object& import) {
  check_name_unless_empty(out, at, import, "prefix", is_environment_name);
  int sources = 0;
  for (auto name : {"configMapRef", "secretRef"})
    if (auto* reference = api::object_at(import, {name})) {
      ++sources;
      auto source = at / name;
      check_required_name(out, source / "name", api::string_at(*reference, {"name"}), is_dns_subdomain);
    }
  constexpr std::string_view nothing;
  if (sources == 0)
    out.invalid(list, nothing, "must specify one of: `configMapRef` or `secretRef`");
  else if (sources > 1)
    out.invalid(list, nothing, "may not have more than one field specified at a time");
}

void check_divisor(report& out, const field_path& at, const json::object& reference, std::string_view resource) {
  auto divisor = api::quantity::parse(api::string_at(reference, {"divisor"}, "0"));
  if (!divisor || divisor->zero()) return;
  auto text = divisor->text();
  constexpr std::array<std::string_view, 13> sizes{"1",   "1k",  "1M",  "1G",  "1T",  "1P", "1E",
                                                   "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei"};
  auto name = resource.substr(std::min(resource.find('.') + 1, resource.size()));
  if (name == "cpu") {
    if (text != "1m" && text != "1")
      out.invalid(at / "divisor", resource, "only divisor's values 1m and 1 are supported with the cpu resource");
  } else if (!contains(sizes, text)) {
    auto what = name == "memory" ? "memory" : name == "ephemeral-storage" ? "local ephemeral storage" : "hugepages";
    out.invalid(
        at / "divisor", resource,
        fmt::format("only divisor's values {} are supported with the {} resource", fmt::join(sizes, ", "), what));
  }
}

} // namespace

void check_field_reference(report& out, const field_path& at, const json::object& reference, field_reference where) {
  if (api::string_at(reference, {"apiVersion"}).empty()) return out.required(at / "apiVersion");
  auto path = api::string_at(reference, {"fieldPath"});
  if (path.empty()) return out.required(at / "fieldPath");
  if (auto version = api::string_at(reference, {"apiVersion"}); version != "v1")
    return out.invalid(at / "fieldPath", path,
                       fmt::format("error converting fieldPath: unsupported pod version: {}", version));
  if (path.ends_with("']")) {
    auto open = path.find("['");
    auto map = path.substr(0, open);
    auto subscript =
        open == std::string_view::npos ? std::string_view() : path.substr(open + 2, path.size() - open - 4);
    if (contains(whole_maps, map)) {
      const auto key = map == "metadata.annotations" ? text::lower(subscript) : std::string(subscript);
      return out.invalid(at, key, is_qualified_name(key));
    }
    return out.invalid(at / "fieldPath", path,
                       fmt::format("error converting fieldPath: field label does not support subscript: {}", path));
  }
  if (path == "spec.host") path = "spec.nodeName";
  if (!contains(environment_fields, path) && !contains(whole_maps, path) && !contains(useless_fields, path))
    return out.invalid(at / "fieldPath", path,
                       fmt::format("error converting fieldPath: field label not supported: {}", path));
  bool environment = where == field_reference::environment;
  if (environment && !contains(environment_fields, path)) out.not_supported(at / "fieldPath", path, environment_fields);
  if (!environment && !contains(volume_fields, path)) out.not_supported(at / "fieldPath", path, volume_fields);
}

void check_resource_reference(report& out, const field_path& at, const json::object& reference, field_reference where) {
  auto resource = api::string_at(reference, {"resource"});
  if (where == field_reference::volume && api::string_at(reference, {"containerName"}).empty())
    out.required(at / "containerName");
  else if (resource.empty())
    out.required(at / "resource");
  else if (!contains(resource_fields, resource) && !resource.starts_with("requests.hugepages-") &&
           !resource.starts_with("limits.hugepages-"))
    out.not_supported(at / "resource", resource, resource_fields);
  else
    check_divisor(out, at, reference, resource);
}

void check_variable_files(report& out, const field_path& at, const json::object& spec) {
  const api::list_index volumes(api::array_at(spec, {"volumes"}), {"name"});
  for (auto list : {"initContainers", "containers", "ephemeralContainers"})
    for (const auto& [container_at, container] : objects_in(at, spec, list))
      for (const auto& [variable_at, variable] : objects_in(container_at, container, "env")) {
        auto* reference = api::object_at(variable, {"valueFrom", "fileKeyRef"});
        if (!reference) continue;
        auto name = api::string_at(*reference, {"volumeName"});
        const auto* volume = volumes.find(name);
        auto entry = variable_at / "valueFrom.fileKeyRef.volumeName";
        if (!volume)
          out.not_found(entry, name);
        else if (absent(*volume, "emptyDir"))
          out.invalid(entry, name, "referenced volume must be of type emptyDir");
      }
}

void check_environment(report& out, const field_path& container, const json::object& spec) {
  for (const auto& [at, variable] : objects_in(container, spec, "env")) {
    check_required_name(out, at / "name", api::string_at(variable, {"name"}), is_environment_name);
    if (auto* source = api::object_at(variable, {"valueFrom"}))
      check_value_source(out, at / "valueFrom", *source, !api::string_at(variable, {"value"}).empty());
  }
  auto imports = container / "envFrom";
  for (const auto& [at, import] : objects_in(imports, api::array_at(spec, {"envFrom"})))
    check_import(out, imports, at, import);
}

} // namespace troupe::policies::validation
