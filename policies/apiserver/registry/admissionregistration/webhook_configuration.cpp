#include "policies/apiserver/registry/admissionregistration/admission_rules.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/validation/webhook_client.hpp"
#include <algorithm>
#include <fmt/format.h>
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

void check_webhook(report& out, const field_path& at, const json::object& hook) {
  if (const auto name = api::string_at(hook, {"name"}); name.empty())
    out.required(at / "name");
  else if (auto wrong = is_dns_subdomain(name); !wrong.empty())
    out.invalid(at / "name", name, wrong);
  else if (std::ranges::count(name, '.') < 2)
    out.invalid(at / "name", name, "should be a domain with at least three segments separated by dots");
  for (const auto& [rule_at, rule] : objects_in(at, hook, "rules"))
    check_admission_rule(out, rule_at, rule);
  check_optional_one_of(out, at, hook, "failurePolicy", {"Fail", "Ignore"});
  check_optional_one_of(out, at, hook, "reinvocationPolicy", {"IfNeeded", "Never"});
  if (absent(hook, "sideEffects")) out.required(at / "sideEffects", "must specify one of None, NoneOnDryRun");
  check_optional_one_of(out, at, hook, "sideEffects", {"None", "NoneOnDryRun"});
  if (auto seconds = api::int_at(hook, {"timeoutSeconds"}); seconds < 1 || seconds > webhook_seconds_max)
    out.invalid(at / "timeoutSeconds", seconds, "the timeout value must be between 1 and 30 seconds");
  check_match(out, at, hook);
  if (auto* client = api::object_at(hook, {"clientConfig"})) check_webhook_client(out, at / "clientConfig", *client);
  check_review_versions(out, at / "admissionReviewVersions", api::array_at(hook, {"admissionReviewVersions"}));
  check_match_conditions(out, at / "matchConditions", api::array_at(hook, {"matchConditions"}),
                         webhooks::request_variables());
}

void check_webhooks(report& out, const json::object& body) {
  constexpr field_path at("webhooks");
  std::set<std::string_view> names;
  for (const auto& [one_at, hook] : objects_in(at, api::array_at(body, {"webhooks"}))) {
    check_webhook(out, one_at, hook);
    if (auto name = api::string_at(hook, {"name"}); !names.insert(name).second) out.duplicate(one_at / "name", name);
  }
}

void warn_of_review_rules(warnings::texts& out, const warnings::change& c) {
  const auto names_review = [](const json::value& rule) {
    return std::ranges::any_of(
               api::strings_at(rule, {"apiGroups"}),
               [](const auto& group) { return group == "authentication.k8s.io" || group == "authorization.k8s.io"; }) &&
           std::ranges::any_of(api::strings_at(rule, {"resources"}),
                               [](const auto& resource) { return resource.ends_with("reviews"); });
  };
  const auto& hooks = api::list_at(c.body, {"webhooks"});
  for (std::size_t i = 0; i < hooks.size(); ++i)
    if (std::ranges::any_of(api::list_at(hooks[i], {"rules"}), names_review))
      out.push_back(fmt::format("webhooks[{}].rules: webhooks are not called for token, access and self reviews", i));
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
