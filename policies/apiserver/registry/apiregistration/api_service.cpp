#include "policies/api/list_index.hpp"
#include "policies/api/views/apiregistration_v1.hpp"
#include "policies/apiserver/fields/apiregistration_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/apiserver/validation/webhook_client.hpp"
#include "policies/framework/controller/condition.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

json::value service_of(const row& r) {
  const auto service = apiregistrationv1::api_service(r.body).spec().service();
  return json::value(service ? fmt::format("{}/{}", service.ns(), service.name()) : "Local");
}

json::value available(const row& r) {
  const apiregistrationv1::api_service_condition found(condition(r.body, "Available"));
  if (!found) return "Unknown";
  return json::value(found.status() == "True" ? "True" : fmt::format("{} ({})", found.status(), found.reason()));
}

constexpr column api_service_columns[] = {
    name_column,
    {"Service", "string", "", 0, "Service that serves the API, or Local.", service_of},
    {"Available", "string", "", 0, "Whether the Service is available.", available},
    age_column,
};

void set_api_service_defaults(json::object& body) {
  if (api::object_at(body, {"spec", "service"})) api::ensure_object(body, {"spec", "service"}).emplace("port", 443);
}

void create_api_service(json::object& body, const context& ctx) {
  if (apiregistrationv1::api_service(body).spec().service()) return;
  controllers::set_condition(api::ensure_object(body, {"status"}),
                             {"Available", "True", "Local", "Local APIServices are always available"}, ctx.now);
}

/// Earlier releases stored any value, so an unchanged condition passes.
void check_api_service_status(report& out, const json::object& body, const json::object& old) {
  const api::list_index stored(apiregistrationv1::api_service_field(old).status().conditions().if_array(), {"type"});
  for (const auto& entry : apiregistrationv1::api_service_field(body).status().conditions())
    if (const auto* before = stored.find(*entry.type()); !before || !same(entry.document(), *before, "status"))
      check_supported(out, entry.status(), {"True", "False", "Unknown"});
}

void check_api_service(report& out, const json::object& body) {
  constexpr std::int64_t group_priority_max = 20000, version_priority_max = 1000;
  const auto root = apiregistrationv1::api_service_field(body);
  const auto spec = root.spec();
  const auto name = root.metadata().name(), group = spec.group(), version = spec.version();
  if (auto expected = fmt::format("{}.{}", *version, *group); *name != expected)
    out.invalid(name, fmt::format(R"(must be `spec.version+"."+spec.group`: "{}")", expected));
  const auto service = spec.service();
  check_name_unless_empty(out, group, is_dns_subdomain);
  if (group.empty() && (version != "v1" || service))
    out.required(group, "only v1 may have an empty group and it better be legacy kube");
  check_format(out, version, is_dns_1035_label);
  for (const auto& [priority, limit] :
       {std::pair(spec.group_priority_minimum(), group_priority_max), {spec.version_priority(), version_priority_max}})
    if (*priority <= 0 || *priority > limit)
      out.invalid(priority, fmt::format("must be positive and less than {}", limit));
  const bool has_authorities = !spec.ca_bundle().empty();
  if (service)
    check_service_reference(out, service, service.document());
  else if (has_authorities)
    out.invalid_shown(spec.ca_bundle(), {}, "local APIServices may not have a caBundle");
  if (*spec.insecure_skip_tls_verify() && (!service || has_authorities))
    out.invalid_shown(spec.insecure_skip_tls_verify(), "true",
                      service ? "may not be true if caBundle is present"
                              : "local APIServices may not have insecureSkipTLSVerify");
}

} // namespace

/// A version of a group that another server answers for.
kind api_service_kind() {
  return {.defaults = set_api_service_defaults,
          .valid = {.always = check_api_service,
                    .status = check_api_service_status,
                    .name = is_path_segment,
                    .finalizers = finalizer_rule::any_name},
          .prepare = {.create = create_api_service, .update = keep_metadata_in_subresource},
          .columns = table_columns<api_service_columns>};
}

} // namespace troupe::policies::kinds
