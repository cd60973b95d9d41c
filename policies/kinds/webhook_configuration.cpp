#include "policies/kinds/kind.hpp"
#include "policies/validation/webhook_client.hpp"
#include "policies/webhooks/match_conditions.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

namespace json = api::json;
using validation::field_path, validation::report;

constexpr std::int64_t webhook_seconds = 10, webhook_seconds_max = 30;
constexpr std::size_t match_conditions_max = 64;

void set_webhook_defaults(json::object& body) {
  const bool mutating = api::string_at(body, {"kind"}) == "MutatingWebhookConfiguration";
  if (!api::array_at(body, {"webhooks"})) return;
  for (auto& each : body["webhooks"].get_array()) {
    auto& hook = each.as_object();
    hook.emplace("failurePolicy", "Fail");
    hook.emplace("matchPolicy", "Equivalent");
    hook.emplace("namespaceSelector", json::object());
    hook.emplace("objectSelector", json::object());
    hook.emplace("timeoutSeconds", webhook_seconds);
    if (mutating) hook.emplace("reinvocationPolicy", "Never");
    if (api::object_at(hook, {"clientConfig", "service"}))
      api::ensure_object(hook, {"clientConfig", "service"}).emplace("port", 443);
    if (api::array_at(hook, {"rules"}))
      for (auto& rule : hook["rules"].get_array())
        rule.as_object().emplace("scope", "*");
  }
}

void check_webhook_rule(report& out, const field_path& at, const json::object& rule) {
  constexpr std::pair<std::string_view, std::string_view> lists[] = {{"operations", "operations"},
                                                                     {"apiGroups", "API groups"},
                                                                     {"apiVersions", "API versions"},
                                                                     {"resources", "resources"}};
  for (auto& [member, words] : lists) {
    const auto list_at = at / member;
    const std::string_view all = member == "resources" ? "*/*" : "*";
    auto* list = api::array_at(rule, {member});
    if (!list || list->empty())
      out.required(list_at);
    else if (list->size() > 1 && std::ranges::find(*list, json::value(all)) != list->end())
      out.invalid(list_at, rule.if_contains(member),
                  fmt::format("if '{}' is present, must not specify other {}", all, words));
    validation::for_each_string(list, [&, of = member](std::size_t i, std::string_view entry) {
      if (of == "operations")
        validation::check_one_of(out, list_at[i], entry, {"*", "CONNECT", "CREATE", "DELETE", "UPDATE"});
      else if (entry.empty() && of != "apiGroups")
        out.required(list_at[i]);
    });
  }
  validation::check_optional_one_of(out, at, rule, "scope", {"*", "Cluster", "Namespaced"});
}

void check_match_conditions(report& out, const field_path& at, const json::array* conditions) {
  if (conditions && conditions->size() > match_conditions_max)
    return out.too_many(at, conditions->size(), match_conditions_max);
  std::set<std::string_view> names;
  validation::for_each(conditions, [&](std::size_t i, const json::object& condition) {
    const auto one_at = at[i];
    const auto name = api::string_at(condition, {"name"}), expression = api::string_at(condition, {"expression"});
    if (name.empty())
      out.required(one_at / "name");
    else if (!names.insert(name).second)
      out.duplicate(one_at / "name", name);
    else
      out.invalid(one_at / "name", name, validation::is_qualified_name(name));
    if (expression.empty())
      out.required(one_at / "expression");
    else if (auto compiled = webhooks::compile_condition(expression); !compiled)
      out.invalid(one_at / "expression", expression, compiled.error());
  });
}

void check_webhook(report& out, const field_path& at, const json::object& hook) {
  if (const auto name = api::string_at(hook, {"name"}); name.empty())
    out.required(at / "name");
  else if (auto wrong = validation::is_dns_subdomain(name); !wrong.empty())
    out.invalid(at / "name", name, wrong);
  else if (std::ranges::count(name, '.') < 2)
    out.invalid(at / "name", name, "should be a domain with at least three segments separated by dots");
  const auto rules_at = at / "rules";
  validation::for_each(api::array_at(hook, {"rules"}),
                       [&](std::size_t i, const json::object& rule) { check_webhook_rule(out, rules_at[i], rule); });
  validation::check_optional_one_of(out, at, hook, "failurePolicy", {"Fail", "Ignore"});
  validation::check_optional_one_of(out, at, hook, "matchPolicy", {"Equivalent", "Exact"});
  validation::check_optional_one_of(out, at, hook, "reinvocationPolicy", {"IfNeeded", "Never"});
  if (validation::absent(hook, "sideEffects"))
    out.required(at / "sideEffects", "must specify one of None, NoneOnDryRun");
  validation::check_optional_one_of(out, at, hook, "sideEffects", {"None", "NoneOnDryRun"});
  if (auto seconds = api::int_at(hook, {"timeoutSeconds"}); seconds < 1 || seconds > webhook_seconds_max)
    out.invalid(at / "timeoutSeconds", seconds, "the timeout value must be between 1 and 30 seconds");
  for (auto selector : {"namespaceSelector", "objectSelector"})
    validation::check_label_selector(out, at / selector, api::object_at(hook, {selector}));
  if (auto* client = api::object_at(hook, {"clientConfig"}))
    validation::check_webhook_client(out, at / "clientConfig", *client);
  validation::check_review_versions(out, at / "admissionReviewVersions",
                                    api::array_at(hook, {"admissionReviewVersions"}));
  check_match_conditions(out, at / "matchConditions", api::array_at(hook, {"matchConditions"}));
}

void check_webhooks(report& out, const json::object& body) {
  constexpr field_path at("webhooks");
  std::set<std::string_view> names;
  validation::for_each(api::array_at(body, {"webhooks"}), [&](std::size_t i, const json::object& hook) {
    const auto one_at = at[i];
    check_webhook(out, one_at, hook);
    if (auto name = api::string_at(hook, {"name"}); !names.insert(name).second) out.duplicate(one_at / "name", name);
  });
}

} // namespace

/// Servers that are asked about writes, mutating or validating ones.
kind webhook_configuration() {
  return {.defaults = set_webhook_defaults,
          .valid = {.always = check_webhooks, .finalizers = validation::finalizer_rule::any_name},
          .columns = &printing::of::webhook_configuration};
}

} // namespace troupe::policies::kinds
