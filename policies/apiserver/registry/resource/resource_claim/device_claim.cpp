#include "policies/apiserver/registry/resource/resource_claim/device_claim.hpp"
#include "policies/api/devices/selector.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include "policies/apiserver/registry/resource/resource_claim/resource_claim.hpp"

/// Classes of devices, and what claims ask for.
namespace troupe::policies::validation {

namespace {

constexpr std::size_t entries_max = 32, alternatives_max = 8, expression_bytes_max = 10 * 1024;

void check_device_toleration(report& out, const field_path& at, const json::object& toleration) {
  if (auto key = api::string_at(toleration, {"key"}); !key.empty())
    out.invalid(at / "key", key, is_qualified_name(key));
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
  auto type = api::string_at(request, {"deviceClassName"});
  if (type.empty())
    out.required(at / "deviceClassName");
  else
    out.invalid(at / "deviceClassName", type, is_dns_subdomain(type));
  check_device_selectors(out, at / "selectors", api::array_at(request, {"selectors"}));
  auto mode = api::string_at(request, {"allocationMode"});
  auto count = api::int_at(request, {"count"});
  if (mode == "All" && count != 0)
    out.invalid(at / "count", count, "must not be specified when allocationMode is 'All'");
  else if (mode == "ExactCount" && count <= 0)
    out.invalid(at / "count", count, "must be greater than zero");
  else if (mode != "All" && mode != "ExactCount")
    out.not_supported(at / "allocationMode", mode, {"All", "ExactCount"});
  auto list = at / "tolerations";
  for_each(api::array_at(request, {"tolerations"}),
           [&](std::size_t i, const json::object& one) { check_device_toleration(out, list[i], one); });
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
  for_each(first, [&](std::size_t i, const json::object& one) {
    auto where = list[i];
    check_device_label(out, where / "name", api::string_at(one, {"name"}));
    check_wanted_devices(out, where, one);
  });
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
  static const json::object nothing;
  auto* found = api::object_at(spec, {"devices"});
  auto& devices = found ? *found : nothing;
  auto devices_at = at / "devices";
  const device_request_names known(devices);
  auto requests_at = devices_at / "requests", constraints_at = devices_at / "constraints",
       config_at = devices_at / "config";
  auto* requests = api::array_at(devices, {"requests"});
  if (fits(out, requests_at, requests, device_requests_max)) {
    for_each(requests, [&](std::size_t i, const json::object& one) { check_request(out, requests_at[i], one); });
    check_distinct(out, requests_at, requests, "name");
  }
  if (auto* list = api::array_at(devices, {"constraints"}); fits(out, constraints_at, list, entries_max))
    for_each(list,
             [&](std::size_t i, const json::object& one) { check_constraint(out, constraints_at[i], one, known); });
  if (auto* list = api::array_at(devices, {"config"}); fits(out, config_at, list, entries_max))
    for_each(list, [&](std::size_t i, const json::object& one) {
      auto where = config_at[i];
      known.check(out, where / "requests", api::array_at(one, {"requests"}));
      check_device_config(out, where, one);
    });
}

} // namespace

device_request_names::device_request_names(const json::object& devices) {
  for_each(api::array_at(devices, {"requests"}), [&](std::size_t, const json::object& request) {
    std::string name(api::string_at(request, {"name"}));
    for_each(api::array_at(request, {"firstAvailable"}), [&](std::size_t, const json::object& one) {
      known_.insert(name + "/" + std::string(api::string_at(one, {"name"})));
    });
    known_.insert(std::move(name));
  });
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
  for_each_string(names, [&](std::size_t i, std::string_view name) {
    check(out, at[i], name);
    if (!seen.insert(name).second) out.duplicate(at[i], name);
  });
}

void check_device_selectors(report& out, const field_path& at, const json::array* selectors) {
  if (!fits(out, at, selectors, entries_max)) return;
  for_each(selectors, [&](std::size_t i, const json::object& selector) {
    auto where = at[i];
    auto cel = where / "cel";
    if (absent(selector, "cel")) return out.required(cel);
    auto expression = api::string_at(selector, {"cel", "expression"});
    if (expression.size() > expression_bytes_max) return out.too_long(cel / "expression", expression_bytes_max);
    if (auto compiled = dra::selector::compile(expression); !compiled)
      out.invalid_if_new(cel / "expression", expression, {compiled.error()});
    else if (compiled->too_complex())
      out.forbidden(cel / "expression", "too complex, exceeds cost limit");
  });
}

void check_device_config(report& out, const field_path& at, const json::object& config) {
  auto where = at / "opaque";
  auto* opaque = api::object_at(config, {"opaque"});
  if (!opaque) return out.required(where);
  check_driver_name(out, where / "driver", api::string_at(*opaque, {"driver"}));
  check_driver_data(out, where / "parameters", opaque->if_contains("parameters"));
}

void check_device_class(report& out, const json::object& body) {
  static const json::object nothing;
  auto* found = api::object_at(body, {"spec"});
  auto& spec = found ? *found : nothing;
  check_device_selectors(out, spec_at / "selectors", api::array_at(spec, {"selectors"}));
  constexpr field_path config_at("spec.config");
  if (auto* list = api::array_at(spec, {"config"}); fits(out, config_at, list, entries_max))
    for_each(list, [&](std::size_t i, const json::object& one) { check_device_config(out, config_at[i], one); });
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
  check_immutable(out, spec_at, body.if_contains("spec"), old.if_contains("spec"));
}

void check_resource_claim_template(report& out, const json::object& body) {
  auto* pattern = api::object_at(body, {"spec"});
  if (!pattern || out.updates()) return;
  check_template_metadata(out, spec_at, *pattern);
  if (auto* spec = api::object_at(*pattern, {"spec"})) check_claim(out, spec_at / "spec", *spec);
}

} // namespace troupe::policies::validation
