#include "policies/apiserver/registry/resource/resource_claim/device_claim.hpp"
#include "policies/api/devices/selector.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/fields/resource_v1.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"
#include "policies/apiserver/registry/resource/device.hpp"

/// Classes of devices, and what claims ask for.
namespace troupe::policies::validation {

namespace {

constexpr std::size_t entries_max = 32, alternatives_max = 8, expression_bytes_max = std::size_t{10} * 1024;

void check_device_toleration(report& out, const resourcev1::device_toleration_field& toleration) {
  check_name_unless_empty(out, toleration.key(), is_qualified_name);
  const auto op = toleration.operator_(), value = toleration.value();
  check_one_of(out, op, {"Equal", "Exists"});
  if (op == "Exists" && !value.empty()) out.invalid(value, "must be empty for operator `Exists`");
  if (op == "Equal") check_format(out, value, is_label_value);
  if (!toleration.effect().empty()) check_one_of(out, toleration.effect(), {"NoExecute", "NoSchedule", "None"});
}

/// What `exactly` and each entry of `firstAvailable` have in common.
void check_wanted_devices(report& out, const resourcev1::exact_device_request_field& request) {
  check_required_name(out, request.device_class_name(), is_dns_subdomain);
  check_device_selectors(out, request.selectors());
  const auto mode = request.allocation_mode();
  const auto count = request.count();
  if (mode == "All" && count != 0) out.invalid(count, "must not be specified when allocationMode is 'All'");
  if (mode == "ExactCount" && *count <= 0) out.invalid(count, "must be greater than zero");
  check_supported(out, mode, {"All", "ExactCount"});
  for (const auto& toleration : request.tolerations())
    check_device_toleration(out, toleration);
  check_capacity_amounts(out, request.capacity().requests(), request.capacity().requests().if_object());
}

void check_request(report& out, const resourcev1::device_request_field& request) {
  constexpr std::string_view choice = "exactly one of `exactly` or `firstAvailable` is required";
  check_required_name(out, request.name(), is_dns_label);
  const auto exactly = request.exactly();
  const auto list = request.first_available();
  if (!exactly && list.empty()) return out.required(request, choice);
  if (exactly && !list.empty())
    return out.invalid(request, nullptr, std::string(choice) + ", but multiple fields are set");
  if (exactly) return check_wanted_devices(out, exactly);
  if (!fits(out, list, alternatives_max)) return;
  for (const auto& subrequest : list) {
    check_required_name(out, subrequest.name(), is_dns_label);
    check_wanted_devices(out, field_cast<resourcev1::exact_device_request_field>(subrequest));
  }
  check_distinct(out, list, list.if_array(), "name");
}

void check_constraint(report& out, const resourcev1::device_constraint_field& constraint,
                      const device_request_names& known) {
  known.check(out, constraint.requests());
  for (const auto& attribute : {constraint.match_attribute(), constraint.distinct_attribute()}) {
    if (!attribute.is_set()) continue;
    check_attribute_name(out, attribute, *attribute);
    if ((*attribute).find('/') == std::string_view::npos)
      out.invalid(attribute, "a fully qualified name must be a domain and a name separated by a slash");
    return;
  }
  out.required(constraint,
               R"(exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set)");
}

void check_claim(report& out, const resourcev1::device_claim_field& devices) {
  const device_request_names known(devices);
  if (const auto requests = devices.requests(); fits(out, requests, device_requests_max)) {
    for (const auto& request : requests)
      check_request(out, request);
    check_distinct(out, requests, requests.if_array(), "name");
  }
  if (fits(out, devices.constraints(), entries_max))
    for (const auto& constraint : devices.constraints())
      check_constraint(out, constraint, known);
  if (fits(out, devices.config(), entries_max))
    for (const auto& config : devices.config()) {
      known.check(out, config.requests());
      check_device_config(out, config.opaque());
    }
}

} // namespace

device_request_names::device_request_names(const resourcev1::device_claim_field& devices) {
  for (const auto& request : devices.requests()) {
    known_.emplace(*request.name());
    for (const auto& subrequest : request.first_available())
      known_.insert(std::string(*request.name()).append("/").append(*subrequest.name()));
  }
}

void device_request_names::check(report& out, const string_field& name) const {
  if (!known_.contains(*name))
    out.invalid(
        name, "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'");
}

void device_request_names::check(report& out, const list_field<string_field>& names) const {
  if (!fits(out, names, device_requests_max)) return;
  std::set<std::string_view> seen;
  for (const auto& name : names) {
    check(out, name);
    if (!seen.insert(*name).second) out.duplicate(name);
  }
}

void check_device_selectors(report& out, const list_field<resourcev1::device_selector_field>& selectors) {
  if (!fits(out, selectors, entries_max)) return;
  for (const auto& selector : selectors) {
    const auto expression = selector.cel().expression();
    if (!selector.cel().is_set())
      out.required(selector.cel());
    else if ((*expression).size() > expression_bytes_max)
      out.too_long(expression, expression_bytes_max);
    else if (auto compiled = dra::selector::compile(*expression); !compiled)
      out.invalid_if_new(expression, *expression, {compiled.error().message()});
    else if (compiled->too_complex())
      out.forbidden(expression, "too complex, exceeds cost limit");
  }
}

void check_device_config(report& out, const resourcev1::opaque_device_configuration_field& opaque) {
  if (!opaque) return out.required(opaque);
  check_driver_name(out, opaque.driver(), *opaque.driver());
  check_driver_data(out, opaque.parameters(), opaque.parameters().raw());
}

void check_device_class(report& out, const json::object& body) {
  const auto spec = resourcev1::device_class_field(body).spec();
  check_device_selectors(out, spec.selectors());
  if (fits(out, spec.config(), entries_max))
    for (const auto& config : spec.config())
      check_device_config(out, config.opaque());
  if (const auto name = spec.extended_resource_name(); name.is_set() && !is_extended_resource(*name))
    out.invalid(name, "must be a valid extended resource name");
}

void check_resource_claim(report& out, const json::object& body) {
  // The spec is immutable, so a user could not fix an error in a stored one.
  if (!out.updates()) check_claim(out, resourcev1::resource_claim_field(body).spec().devices());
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
  const auto spec = resourcev1::resource_claim_template_field(body).spec();
  if (!spec || out.updates()) return;
  check_template_metadata(out, spec, spec.document());
  check_claim(out, spec.spec().devices());
}

} // namespace troupe::policies::validation
