#include "policies/apiserver/registry/batch/job/job.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

constexpr std::size_t rules_max = 20, patterns_max = 20, codes_max = 255, list_bytes_max = 64 * 1024;

void check_exit_codes(report& out, const batchv1::pod_failure_policy_on_exit_codes_requirement_field& codes,
                      const std::set<std::string_view>& containers) {
  const auto operation = codes.operator_();
  if (operation.empty())
    out.required(operation, "valid values: [\"In\" \"NotIn\"]");
  else
    check_supported(out, operation, {"In", "NotIn"});
  if (const auto name = codes.container_name(); name.is_set() && !containers.contains(*name))
    out.invalid(name, "must be one of the container or initContainer names in the pod template");
  const auto values = codes.values();
  if (values.empty()) return out.invalid_shown(values, "[]int32{}", "at least one value is required");
  fits(out, values, codes_max);
  std::set<std::int64_t> seen;
  std::int64_t last = -1;
  bool ordered = true;
  for (std::size_t i = 0; i < values.size(); ++i) {
    auto code = values[i].raw()->is_number() ? values[i].raw()->to_number<std::int64_t>() : 0;
    if (operation == "In" && code == 0) out.invalid(values[i], code, "must not be 0 for the In operator");
    if (!seen.insert(code).second) out.duplicate_shown(values[i], std::to_string(code));
    ordered &= i == 0 || code >= last;
    last = code;
  }
  if (!ordered) out.invalid_shown(values, json::serialize(*values.if_array()), "must be ordered");
}

void check_patterns(report& out,
                    const list_field<batchv1::pod_failure_policy_on_pod_conditions_pattern_field>& patterns) {
  fits(out, patterns, patterns_max);
  for (const auto& pattern : patterns) {
    const auto type = pattern.type(), status = pattern.status();
    check_format(out, type, is_qualified_name);
    if (status.empty())
      out.required(status, "valid values: [\"False\" \"True\" \"Unknown\"]");
    else
      check_supported(out, status, {"False", "True", "Unknown"});
  }
}

void check_rule(report& out, const batchv1::pod_failure_policy_rule_field& rule, bool per_index,
                const std::set<std::string_view>& containers) {
  const auto action = rule.action();
  if (action.empty())
    out.required(action, "valid values: [\"Count\" \"FailIndex\" \"FailJob\" \"Ignore\"]");
  else if (action == "FailIndex" && !per_index)
    out.invalid(action, "requires the backoffLimitPerIndex to be set");
  else
    check_supported(out, action, {"Count", "FailIndex", "FailJob", "Ignore"});
  const auto codes = rule.on_exit_codes();
  const auto patterns = rule.on_pod_conditions();
  bool has_patterns = !patterns.empty();
  if (codes) check_exit_codes(out, codes, containers);
  if (has_patterns) check_patterns(out, patterns);
  if (codes && has_patterns)
    out.invalid_shown(rule, "", "specifying both OnExitCodes and OnPodConditions is not supported");
  if (!codes && !has_patterns)
    out.invalid_shown(rule, "", "specifying one of OnExitCodes and OnPodConditions is required");
}

} // namespace

std::optional<std::int64_t> count_indexes(std::string_view list, std::int64_t completions) {
  std::int64_t total = 0, last = -1;
  if (list.empty()) return 0;
  for (const auto part : text::split(list, ',')) {
    const auto dash = part.find('-');
    const bool is_range = dash != std::string_view::npos;
    const auto first = text::parse_integer<std::int64_t>(part.substr(0, dash));
    const auto end = is_range ? text::parse_integer<std::int64_t>(part.substr(dash + 1)) : first;
    if (!first || !end || (is_range && *end <= *first) || *first <= last || *end >= completions) return {};
    total += *end - *first + 1;
    last = *end;
  }
  return total;
}

void check_failure_policy(report& out, const batchv1::job_spec_field& spec) {
  const auto policy = spec.pod_failure_policy();
  if (!policy) return check_optional_one_of(out, spec.pod_replacement_policy(), {"Failed", "TerminatingOrFailed"});
  check_optional_one_of(out, spec.pod_replacement_policy(), {"Failed"});
  std::set<std::string_view> containers;
  for (const auto& list : {spec.template_().spec().containers(), spec.template_().spec().init_containers()})
    for (const auto& c : list)
      containers.insert(*c.name());
  const auto rules = policy.rules();
  fits(out, rules, rules_max);
  for (const auto& rule : rules)
    check_rule(out, rule, spec.backoff_limit_per_index().is_set(), containers);
}

void check_success_policy(report& out, const batchv1::job_spec_field& spec) {
  const auto policy = spec.success_policy();
  if (!policy || spec.completion_mode() != "Indexed") return;
  const auto rules = policy.rules();
  if (rules.empty()) out.required(rules, "at least one rules must be specified when the successPolicy is specified");
  fits(out, rules, rules_max);
  const auto completions = spec.completions();
  for (const auto& rule : rules) {
    bool counted = rule.succeeded_count().is_set(), listed = rule.succeeded_indexes().is_set();
    if (!counted && !listed) out.required(rule, "at least one of succeededCount or succeededIndexes must be specified");
    std::optional<std::int64_t> total;
    if (listed) {
      const auto text = rule.succeeded_indexes();
      if ((*text).size() > list_bytes_max) out.too_long(text, list_bytes_max);
      total = count_indexes(*text, *completions);
      if (!total)
        out.invalid(text, "error parsing succeededIndexes: not an increasing list of indexes below completions");
    }
    if (!counted) continue;
    const auto count = rule.succeeded_count();
    check_not_negative(out, count);
    if (*count > *completions)
      out.invalid(count,
                  fmt::format("must be less than or equal to {} (the number of specified completions)", *completions));
    if (total && *count > *total)
      out.invalid(
          count, fmt::format(
                     "must be less than or equal to {} (the number of indexes in the specified succeededIndexes field)",
                     *total));
  }
}

} // namespace troupe::policies::validation
