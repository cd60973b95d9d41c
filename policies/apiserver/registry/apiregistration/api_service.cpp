#include "policies/api/list_index.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/apiserver/validation/webhook_client.hpp"
#include "policies/framework/controller/condition.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

json::value service_of(const row& r) {
  auto* service = object_at(r.body, {"spec", "service"});
  if (!service) return "Local";
  return json::value(fmt::format("{}/{}", string_at(*service, {"namespace"}), string_at(*service, {"name"})));
}

json::value available(const row& r) {
  auto* c = condition(r.body, "Available");
  if (!c) return "Unknown";
  auto status = string_at(*c, {"status"});
  return json::value(status == "True" ? "True" : fmt::format("{} ({})", status, string_at(*c, {"reason"})));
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
  if (api::object_at(body, {"spec", "service"})) return;
  controllers::set_condition(api::ensure_object(body, {"status"}),
                             {"Available", "True", "Local", "Local APIServices are always available"}, ctx.now);
}

/// Earlier releases stored any value, so an unchanged condition passes.
void check_api_service_status(report& out, const json::object& body, const json::object& old) {
  const api::list_index stored(array_at(old, {"status", "conditions"}), {"type"});
  for (const auto& [at, entry] : objects_in(status_at, object_or_empty(body, {"status"}), "conditions"))
    if (const auto* before = stored.find(string_at(entry, {"type"})); !before || !same(entry, *before, "status"))
      check_supported(out, at / "status", string_at(entry, {"status"}), {"True", "False", "Unknown"});
}

void check_api_service(report& out, const json::object& body) {
  constexpr std::int64_t group_priority_max = 20000, version_priority_max = 1000;
  const auto name = api::string_at(body, {"metadata", "name"}), group = api::string_at(body, {"spec", "group"}),
             version = api::string_at(body, {"spec", "version"});
  if (auto wanted = fmt::format("{}.{}", version, group); name != wanted)
    out.invalid(field_path("metadata.name"), name,
                fmt::format(R"(must be `spec.version+"."+spec.group`: "{}")", wanted));
  auto* service = api::object_at(body, {"spec", "service"});
  if (!group.empty())
    out.invalid(spec_at / "group", group, is_dns_subdomain(group));
  else if (version != "v1" || service)
    out.required(spec_at / "group", "only v1 may have an empty group and it better be legacy kube");
  out.invalid(spec_at / "version", version, is_dns_1035_label(version));
  for (auto [member, most] :
       {std::pair("groupPriorityMinimum", group_priority_max), {"versionPriority", version_priority_max}})
    if (auto priority = api::int_at(body, {"spec", member}); priority <= 0 || priority > most)
      out.invalid(spec_at / member, priority, fmt::format("must be positive and less than {}", most));
  const bool has_authorities = !api::string_at(body, {"spec", "caBundle"}).empty();
  if (service)
    check_service_reference(out, spec_at / "service", *service);
  else if (has_authorities)
    out.invalid_shown(spec_at / "caBundle", {}, "local APIServices may not have a caBundle");
  if (api::bool_at(body, {"spec", "insecureSkipTLSVerify"}) && (!service || has_authorities))
    out.invalid_shown(spec_at / "insecureSkipTLSVerify", "true",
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
