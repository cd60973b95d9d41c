#include "policies/api/views/admissionregistration_v1.hpp"
#include "policies/apiserver/fields/admissionregistration_v1.hpp"
#include "policies/apiserver/registry/admissionregistration/admission_rules.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/validation/webhook_client.hpp"
#include <algorithm>
#include <set>

namespace troupe::policies::kinds {

namespace {

constexpr column webhook_columns[] = {
    name_column,
    {"Webhooks", "integer", "", 0, "Number of webhooks.",
     [](const row& r) -> json::value { return count_at(r.body, {"webhooks"}); }},
    age_column,
};

constexpr std::int64_t webhook_seconds = 10, webhook_seconds_max = 30;

void set_webhook_defaults(json::object& body) {
  const bool mutating = api::string_at(body, {"kind"}) == "MutatingWebhookConfiguration";
  each(body, "webhooks", [mutating](json::object& hook) {
    hook.emplace("failurePolicy", "Fail");
    set_match_defaults(hook);
    hook.emplace("timeoutSeconds", webhook_seconds);
    if (mutating) hook.emplace("reinvocationPolicy", "Never");
    if (api::object_at(hook, {"clientConfig", "service"}))
      api::ensure_object(hook, {"clientConfig", "service"}).emplace("port", 443);
    set_rule_defaults(hook, "rules");
  });
}

void check_webhook(report& out, const admissionregistrationv1::mutating_webhook_field& hook) {
  if (const auto name = hook.name(); name.empty())
    out.required(name);
  else if (auto errors = is_dns_subdomain(*name); !errors.empty())
    out.invalid(name, errors);
  else if (std::ranges::count(*name, '.') < 2)
    out.invalid(name, "should be a domain with at least three segments separated by dots");
  for (const auto& rule : hook.rules())
    check_admission_rule(out, rule, rule.document());
  check_optional_one_of(out, hook.failure_policy(), {"Fail", "Ignore"});
  check_optional_one_of(out, hook.reinvocation_policy(), {"IfNeeded", "Never"});
  if (!hook.side_effects().is_set()) out.required(hook.side_effects(), "must specify one of None, NoneOnDryRun");
  check_optional_one_of(out, hook.side_effects(), {"None", "NoneOnDryRun"});
  if (const auto seconds = hook.timeout_seconds(); *seconds < 1 || *seconds > webhook_seconds_max)
    out.invalid(seconds, "the timeout value must be between 1 and 30 seconds");
  check_match(out, hook, hook.document());
  if (const auto client = hook.client_config()) check_webhook_client(out, client, client.document());
  check_review_versions(out, hook.admission_review_versions(), hook.admission_review_versions().if_array());
  const auto conditions = hook.match_conditions();
  check_match_conditions(out, conditions, conditions.if_array(), webhooks::request_variables());
}

void check_webhooks(report& out, const json::object& body) {
  std::set<std::string_view> names;
  // A mutating webhook has every field of a validating one.
  for (const auto& hook : admissionregistrationv1::mutating_webhook_configuration_field(body).webhooks()) {
    check_webhook(out, hook);
    if (!names.insert(*hook.name()).second) out.duplicate(hook.name());
  }
}

void warn_of_review_rules(warnings::texts& out, const warnings::change& c) {
  const auto names_review = [](admissionregistrationv1::rule_with_operations rule) {
    const auto groups = rule.api_groups();
    return (groups.contains("authentication.k8s.io") || groups.contains("authorization.k8s.io")) &&
           std::ranges::any_of(rule.resources(), [](std::string_view name) { return name.ends_with("reviews"); });
  };
  for (const auto& hook : admissionregistrationv1::mutating_webhook_configuration_field(c.body).webhooks())
    if (std::ranges::any_of(admissionregistrationv1::mutating_webhook(hook.document()).rules(), names_review))
      say(out, hook.rules(), "webhooks are not called for token, access and self reviews");
}

} // namespace

/// Servers that are asked about writes, mutating or validating ones.
kind webhook_configuration_kind() {
  return {.defaults = set_webhook_defaults,
          .valid = {.always = check_webhooks, .finalizers = finalizer_rule::any_name},
          .warn = warn_of_review_rules,
          .columns = table_columns<webhook_columns>};
}

} // namespace troupe::policies::kinds
