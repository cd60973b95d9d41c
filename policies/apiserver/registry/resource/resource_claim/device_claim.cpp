#include "policies/apiserver/registry/resource/resource_claim/device_claim.hpp"
#include "policies/api/devices/selector.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"
#include "policies/apiserver/registry/resource/device.hpp"

/// Classes of devices, and what claims ask for.
namespace troupe::policies::validation {

namespace {

constexpr std::size_t entries_max = 32, alternatives_max = 8, expression_bytes_max = std::size_t{10} * 1024;

void check_device_toleration(report& out, const field_path& at, const json::object& toleration) {
  check_name_unless_empty(out, at, toleration, "key", is_qualified_name);
  auto name = api::string_at(toleration, {"operator"}), value = api::string_at(toleration, {"value"});
  check_one_of(out, at / "operator", name, {"Equal", "Exists"});
  if (name == "Exists" && !value.empty())
    out.invalid(at / "value", value, "must be empty for operator `Exists`");
  else if (name == "Equal")
    out.invalid(at / "value", value, is_label_value(value));
  if (auto effect = api::string_at(toleration, {"effect"}); !effect.empty())
    check_one_of(out, at / "effect", effect, {"NoExecute", "NoSchedule", "None"});
}

/// What `exactly` and each entry of `firstAvailable` have in common.
void check_wanted_devices(report& out, const field_path& at, const json::object& request) {
  check_required_name(out, at / "deviceClassName", api::string_at(request, {"deviceClassName"}), is_dns_subdomain);
  check_device_selectors(out, at / "selectors", api::array_at(request, {"selectors"}));
  auto mode = api::string_at(request, {"allocationMode"});
  auto count = api::int_at(request, {"count"});
  if (mode == "All" && count != 0)
    out.invalid(at / "count", count, "must not be specified when allocationMode is 'All'");
  else if (mode == "ExactCount" && count <= 0)
    out.invalid(at / "count", count, "must be greater than zero");
  else if (mode != "All" && mode != "ExactCount")
    out.not_supported(at / "allocationMode", mode, {"All", "ExactCount"});
  for (const auto& [one_at, one] : objects_in(at, request, "tolerations"))
    check_device_toleration(out, one_at, one);
  const auto capacity_at = at / "capacity";
  check_capacity_amounts(out, capacity_at / "requests", api::object_at(request, {"capacity", "requests"}));
}

void check_request(report& out, const field_path& at, const json::object& request) {
  constexpr std::string_view choice = "exactly one of `exactly` or `firstAvailable` is required";
  check_device_label(out, at / "name", api::string_at(request, {"name"}));
  auto* exactly = api::object_at(request, {"exactly"});
  auto* first = api::array_at(request, {"firstAvailable"});
  bool alternatives = first && !first->empty();
  if (!exactly && !alternatives) return out.required(at, choice);
  if (exactly && alternatives) return out.invalid(at, nullptr, std::string(choice) + ", but multiple fields are set");
  if (exactly) return check_wanted_devices(out, at / "exactly", *exactly);
  auto list = at / "firstAvailable";
  if (!fits(out, list, first, alternatives_max)) return;
  for (const auto& [where, one] : objects_in(list, first)) {
    check_device_label(out, where / "name", api::string_at(one, {"name"}));
    check_wanted_devices(out, where, one);
  }
  check_distinct(out, list, first, "name");
}

void check_constraint(report& out, const field_path& at, const json::object& constraint,
                      const device_request_names& known) {
  known.check(out, at / "requests", api::array_at(constraint, {"requests"}));
  for (std::string_view name : {"matchAttribute", "distinctAttribute"}) {
    if (absent(constraint, name)) continue;
    auto attribute = api::string_at(constraint, {name});
    check_attribute_name(out, at / name, attribute);
    if (attribute.find('/') == attribute.npos)
      out.invalid(at / name, attribute, "a fully qualified name must be a domain and a name separated by a slash");
    return;
  }
  out.required(at,
               R"(exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set)");
}

void check_claim(report& out, const field_path& at, const json::object& spec) {
  auto& devices = object_or_empty(spec, {"devices"});
  auto devices_at = at / "devices";
  const device_request_names known(devices);
  auto requests_at = devices_at / "requests", constraints_at = devices_at / "constraints",
       config_at = devices_at / "config";
  auto* requests = api::array_at(devices, {"requests"});
  if (fits(out, requests_at, requests, device_requests_max)) {
    for (const auto& [request_at, request] : objects_in(requests_at, requests))
      check_request(out, request_at, request);
    check_distinct(out, requests_at, requests, "name");
  }
  if (auto* list = api::array_at(devices, {"constraints"}); fits(out, constraints_at, list, entries_max))
    for (const auto& [constraint_at, constraint] : objects_in(constraints_at, list))
      check_constraint(out, constraint_at, constraint, known);
  if (auto* list = api::array_at(devices, {"config"}); fits(out, config_at, list, entries_max))
    for (const auto& [where, one] : objects_in(config_at, list)) {
      known.check(out, where / "requests", api::array_at(one, {"requests"}));
      check_device_config(out, where, one);
    }
}

} // namespace

device_request_names::device_request_names(const json::object& devices) {
  for (const auto& request : objects_in(api::array_at(devices, {"requests"}))) {
    std::string name(api::string_at(request, {"name"}));
    for (const auto& one : objects_in(api::array_at(request, {"firstAvailable"})))
      known_.insert(name + "/" + std::string(api::string_at(one, {"name"})));
    known_.insert(std::move(name));
  }
}

void device_request_names::check(report& out, const field_path& at, std::string_view name) const {
  if (!known_.contains(name))
    out.invalid(
        at, name,
        "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'");
}

void device_request_names::check(report& out, const field_path& at, const json::array* names) const {
  if (!fits(out, at, names, device_requests_max)) return;
  std::set<std::string_view> seen;
  for (const auto& [name_at, name] : strings_in(at, names)) {
    check(out, name_at, name);
    if (!seen.insert(name).second) out.duplicate(name_at, name);
  }
}

void check_device_selectors(report& out, const field_path& at, const json::array* selectors) {
  if (!fits(out, at, selectors, entries_max)) return;
  for (const auto& [where, selector] : objects_in(at, selectors)) {
    auto cel = where / "cel";
    auto expression = api::string_at(selector, {"cel", "expression"});
    if (absent(selector, "cel"))
      out.required(cel);
    else if (expression.size() > expression_bytes_max)
      out.too_long(cel / "expression", expression_bytes_max);
    else if (auto compiled = dra::selector::compile(expression); !compiled)
      out.invalid_if_new(cel / "expression", expression, {compiled.error()});
    else if (compiled->too_complex())
      out.forbidden(cel / "expression", "too complex, exceeds cost limit");
  }
}

void check_device_config(report& out, const field_path& at, const json::object& config) {
  auto where = at / "opaque";
  auto* opaque = api::object_at(config, {"opaque"});
  if (!opaque) return out.required(where);
  check_driver_name(out, where / "driver", api::string_at(*opaque, {"driver"}));
  check_driver_data(out, where / "parameters", opaque->if_contains("parameters"));
}

void check_device_class(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  check_device_selectors(out, spec_at / "selectors", api::array_at(spec, {"selectors"}));
  constexpr field_path config_at("spec.config");
  if (auto* list = api::array_at(spec, {"config"}); fits(out, config_at, list, entries_max))
    for (const auto& [at, one] : objects_in(config_at, list))
      check_device_config(out, at, one);
  if (auto name = api::string_at(spec, {"extendedResourceName"});
      !absent(spec, "extendedResourceName") && !is_extended_resource(name))
    out.invalid(spec_at / "extendedResourceName", name, "must be a valid extended resource name");
}

void check_resource_claim(report& out, const json::object& body) {
  // What is in the store cannot change, so nobody could mend it.
  auto* spec = api::object_at(body, {"spec"});
  if (spec && !out.updates()) check_claim(out, spec_at, *spec);
}

void check_resource_claim_update(report& out, const json::object& body, const json::object& old) {
  if (!schema::equal_at(schema::builtin_type("resource.v1.ResourceClaim"), body, old, {"spec"}))
    out.invalid_shown(spec_at, shown(api::find(body, {"spec"})), immutable);
}

void check_resource_claim_template_update(report& out, const json::object& body, const json::object& old) {
  if (!schema::equal_at(schema::builtin_type("resource.v1.ResourceClaimTemplate"), body, old, {"spec"}))
    out.invalid_shown(spec_at, shown(api::find(body, {"spec"})), immutable);
}

void check_resource_claim_template(report& out, const json::object& body) {
  auto* pattern = api::object_at(body, {"spec"});
  if (!pattern || out.updates()) return;
  check_template_metadata(out, spec_at, *pattern);
  if (auto* spec = api::object_at(*pattern, {"spec"})) check_claim(out, spec_at / "spec", *spec);
}

} // namespace troupe::policies::validation
