#include "policies/api/list_index.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/time.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/apiserver/registry/batch/job/job.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"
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

namespace {

bool is_true(const json::object& body, std::string_view type) {
  for (const auto& condition : batchv1::job_field(body).status().conditions())
    if (*condition.type() == type && condition.status() == "True") return true;
  return false;
}

void complain(report& out, std::string_view text) { out.invalid_shown(status_at / "conditions", "", text); }

void check_outcome(report& out, const json::object& body, const batchv1::job_status_field& status) {
  bool complete = is_true(body, "Complete"), failed = is_true(body, "Failed"),
       met = is_true(body, "SuccessCriteriaMet"), failing = is_true(body, "FailureTarget");
  if (complete && failed) complain(out, "cannot set Complete=True and Failed=true conditions");
  if (complete && failing) complain(out, "cannot set Complete=True and FailureTarget=true conditions");
  if (met && failed) complain(out, "cannot set SuccessCriteriaMet=True and Failed=true conditions");
  if (met && failing) complain(out, "cannot set SuccessCriteriaMet=True and FailureTarget=true conditions");
  if (complete && !status.completion_time().is_set())
    out.required(status.completion_time(), "completionTime is required for Complete jobs");
  if (!complete && status.completion_time().is_set())
    out.invalid(status.completion_time(), status.completion_time().raw(),
                "cannot set completionTime when there is no Complete=True condition");
  if (failed && !failing) complain(out, "cannot set Failed=True condition without the FailureTarget=true condition");
  if (complete && !met)
    complain(out, "cannot set Complete=True condition without the SuccessCriteriaMet=true condition");
  if (!complete && !failed) return;
  if (*status.active() > 0) out.invalid(status.active(), "active>0 is invalid for finished job");
  if (*status.terminating() > 0) out.invalid(status.terminating(), "terminating>0 is invalid for finished job");
  if (!status.start_time().is_set()) out.required(status.start_time(), "startTime is required for finished job");
  if (const auto pods = status.uncounted_terminated_pods(); !pods.succeeded().empty() || !pods.failed().empty())
    out.invalid_shown(pods, json::serialize(pods.document()), "must be empty for finished job");
}

void check_tracked_pods(report& out, const batchv1::job_spec_field& spec, const batchv1::job_status_field& status,
                        const batchv1::job_status_field& before) {
  const auto completed = status.completed_indexes(), failed = status.failed_indexes();
  const auto is_new = [](const any_field& field, const any_field& stored) {
    return field.is_set() && !same_value(field.raw(), stored.raw());
  };
  if (is_new(completed, before.completed_indexes()) && spec.completion_mode() != "Indexed")
    out.invalid(completed, completed.raw(), "cannot set non-empty completedIndexes when non-indexed completion mode");
  if (is_new(failed, before.failed_indexes()) && !spec.backoff_limit_per_index().is_set())
    out.invalid(failed, failed.raw(), "cannot set non-null failedIndexes when backoffLimitPerIndex is null");
  const auto check_indexes = [&](const string_field& field, const string_field& stored, std::string_view name) {
    if (is_new(field, stored) && spec.completions().is_set() && !count_indexes(*field, *spec.completions()))
      out.invalid(field, field.raw(),
                  fmt::format("error parsing {}: must be increasing indexes or ranges below spec.completions", name));
  };
  check_indexes(completed, before.completed_indexes(), "completedIndexes");
  check_indexes(failed, before.failed_indexes(), "failedIndexes");
  if (!is_new(status.uncounted_terminated_pods(), before.uncounted_terminated_pods())) return;
  // Earlier releases accepted a UID in both lists, and the controller keeps it there until the pod is counted.
  const auto old_succeeded = api::string_set(before.uncounted_terminated_pods().succeeded().if_array());
  const auto old_failed = api::string_set(before.uncounted_terminated_pods().failed().if_array());
  std::unordered_set<std::string_view> seen;
  for (const auto& list : {status.uncounted_terminated_pods().succeeded(), status.uncounted_terminated_pods().failed()})
    for (const auto& uid : list)
      if (uid.empty())
        out.invalid(uid, "must not be empty");
      else if (!seen.insert(*uid).second && !(old_succeeded.contains(*uid) && old_failed.contains(*uid)))
        out.duplicate(uid);
}

/// Returns the first and the last index of "2-4" or "7".
std::pair<std::int64_t, std::int64_t> job_index_bounds(std::string_view range) {
  const auto dash = range.find('-');
  const auto first = text::parse_integer<std::int64_t>(range.substr(0, dash)).value_or(0);
  if (dash == std::string_view::npos) return {first, first};
  return {first, text::parse_integer<std::int64_t>(range.substr(dash + 1)).value_or(first)};
}

/// Expects increasing lists. `check_tracked_pods` rejects all others.
bool job_indexes_overlap(const json::object& job) {
  const auto completed_text = batchv1::job_field(job).status().completed_indexes();
  const auto failed_text = batchv1::job_field(job).status().failed_indexes();
  if (completed_text.empty() || failed_text.empty()) return false;
  const auto completed = text::split(*completed_text, ','), failed = text::split(*failed_text, ',');
  for (std::size_t i = 0, j = 0; i < completed.size() && j < failed.size();) {
    const auto a = job_index_bounds(completed[i]), b = job_index_bounds(failed[j]);
    if (a.first <= b.second && b.first <= a.second) return true;
    ++(a.second < b.second ? i : j);
  }
  return false;
}

bool job_completes_before_start(const json::object& job) {
  const auto start = batchv1::job(job).status().start_time(), end = batchv1::job(job).status().completion_time();
  return start && end && *end < *start;
}

} // namespace

void check_job_status(report& out, const json::object& body, const json::object& old) {
  const auto spec = batchv1::job_field(body).spec();
  const auto status = batchv1::job_field(body).status(), before = batchv1::job_field(old).status();
  if (!status) return;
  for (const auto& field : {status.active(), status.succeeded(), status.failed(), status.ready(), status.terminating()})
    check_not_negative(out, field);
  if (*status.ready() > *status.active()) out.invalid(status.ready(), "cannot set more ready pods than active");
  check_outcome(out, body, status);
  check_tracked_pods(out, spec, status, before);
  // Earlier releases stored such Jobs, and their status must stay writable.
  if (job_indexes_overlap(body) && !job_indexes_overlap(old))
    out.invalid(status.failed_indexes(), status.failed_indexes().raw(),
                "must not have an index that is also in completedIndexes");
  if (job_completes_before_start(body) && !job_completes_before_start(old))
    out.invalid(status.completion_time(), status.completion_time().raw(), "must not be before startTime");
  for (auto type : {"Failed", "Complete", "FailureTarget"})
    if (is_true(old, type) && !is_true(body, type))
      complain(out, fmt::format("cannot disable the terminal {}=True condition", type));
  if (is_true(old, "SuccessCriteriaMet") && !is_true(body, "SuccessCriteriaMet"))
    complain(out, "cannot disable the SuccessCriteriaMet=True condition");
  bool indexed_resize = spec.completion_mode() == "Indexed" && *spec.completions() == *spec.parallelism();
  if (*status.failed() < *before.failed()) out.invalid(status.failed(), "cannot decrease the failed counter");
  if (!indexed_resize && *status.succeeded() < *before.succeeded())
    out.invalid(status.succeeded(), "cannot decrease the succeeded counter");
  const auto began = before.start_time(), begins = status.start_time();
  // Servers before 1.36 kept the time while a job was suspended.
  const bool runs = !*spec.suspend() && !is_true(old, "Suspended");
  if (began.raw() && runs && !same_value(began.raw(), begins.raw()))
    out.invalid(begins, begins.raw(), "field is immutable for unsuspended job once set");
  const auto ended = before.completion_time();
  const auto now = status.completion_time();
  if (ended.raw() && !same_value(ended.raw(), now.raw())) out.invalid(now, now.raw(), immutable);
}

namespace {

constexpr std::int64_t indexes_max = 100000, many_completions = 100000, parallelism_of_many = 10000;

void check_indexed(report& out, const batchv1::job_spec_field& spec) {
  const auto parallelism = spec.parallelism(), completions = spec.completions(), failed = spec.max_failed_indexes();
  bool limited = failed.is_set();
  if (!completions.is_set()) out.required(completions, "when completion mode is Indexed");
  if (*parallelism > indexes_max)
    out.invalid(parallelism,
                fmt::format("must be less than or equal to {} when completion mode is Indexed", indexes_max));
  if (limited && completions.is_set() && *failed > *completions)
    out.invalid(failed, "must be less than or equal to completions");
  if (*failed > indexes_max) out.invalid(failed, fmt::format("must be less than or equal to {}", indexes_max));
  if (*completions <= many_completions || !spec.backoff_limit_per_index().is_set()) return;
  auto why = fmt::format(
      "must be less than or equal to {} when completions are above {} and used with backoff limit per index",
      parallelism_of_many, many_completions);
  if (!limited) out.required(failed, fmt::format("must be specified when completions is above {}", many_completions));
  if (*parallelism > parallelism_of_many) out.invalid(parallelism, why);
  if (*failed > parallelism_of_many) out.invalid(failed, why);
}

void check_mode(report& out, const batchv1::job_spec_field& spec) {
  const auto mode = spec.completion_mode();
  check_optional_one_of(out, mode, {"NonIndexed", "Indexed"});
  if (spec.max_failed_indexes().is_set() && !spec.backoff_limit_per_index().is_set())
    out.required(spec.backoff_limit_per_index(), "when maxFailedIndexes is specified");
  if (mode == "Indexed") return check_indexed(out, spec);
  if (!mode.empty() && mode != "NonIndexed") return;
  for (const auto& field : {spec.backoff_limit_per_index(), spec.max_failed_indexes()})
    if (field.is_set()) out.invalid(field, "requires indexed completion mode");
  if (spec.success_policy().is_set())
    out.invalid_shown(spec.success_policy(), shown_as("batch.v1.SuccessPolicy", spec.success_policy().raw()),
                      "requires indexed completion mode");
}

/// The selector and the labels that the server sets, unless the user takes that over.
void check_generated(report& out, const json::object& body, const batchv1::job_spec_field& spec) {
  const batchv1::job_field job(body);
  if (*spec.manual_selector() || !spec.selector().is_set()) return;
  const auto uid = job.metadata().uid(), name = job.metadata().name();
  if (uid.empty()) return out.required(uid);
  const auto labels = spec.template_().metadata().labels();
  for (auto [key, wanted] : {std::pair<std::string_view, std::string_view>{"controller-uid", *uid},
                             {"job-name", *name},
                             {"batch.kubernetes.io/controller-uid", *uid},
                             {"batch.kubernetes.io/job-name", *name}}) {
    const auto value = api::string_map(labels.document())[key];
    if (!labels.document().contains(key))
      out.required(labels.key(key), fmt::format("must be '{}'", wanted));
    else if (value != wanted)
      out.invalid(labels.key(key), value, fmt::format("must be '{}'", wanted));
  }
  const api::string_map selector(spec.selector().match_labels().if_object());
  if (selector["batch.kubernetes.io/controller-uid"] != *uid && selector["controller-uid"] != *uid)
    out.invalid_shown(spec.selector(), shown_selector(spec.selector().raw()), "`selector` not auto-generated");
}

/// Whether nothing of the job runs, so that its next pods may still be changed.
bool rests(const json::object& body) {
  const batchv1::job_field job(body);
  if (!*job.spec().suspend() || *job.status().active() != 0) return false;
  bool held = !job.status().start_time().raw();
  for (const auto& condition : job.status().conditions())
    held |= condition.type() == "Suspended" && condition.status() == "True";
  return held;
}

void forget_resources(json::object& pod) {
  if (auto* spec = defaulting::object_in(pod, "spec"))
    for (auto list : {"containers", "initContainers"})
      defaulting::each(*spec, list, [](json::object& container) { container.erase("resources"); });
}

} // namespace

void check_job_spec(report& out, const batchv1::job_spec_field& spec) {
  for (const auto& field :
       {spec.parallelism(), spec.completions(), spec.active_deadline_seconds(), spec.backoff_limit(),
        spec.ttl_seconds_after_finished(), spec.backoff_limit_per_index(), spec.max_failed_indexes()})
    check_not_negative(out, field);
  if (const auto manager = spec.managed_by(); manager.is_set()) {
    constexpr std::size_t bytes_max = 63;
    check_format(out, manager, is_domain_prefixed_path);
    if ((*manager).size() > bytes_max) out.too_long(manager, bytes_max);
  }
  check_mode(out, spec);
  check_failure_policy(out, spec);
  check_success_policy(out, spec);
  check_template(out, spec.template_(), spec.template_().document());
  const auto restart = spec.template_().spec().restart_policy();
  if (restart.empty() || restart == "Always")
    out.required(restart, "valid values: \"OnFailure\", \"Never\"");
  else if (restart != "OnFailure" && restart != "Never")
    out.not_supported(restart, *restart, {"OnFailure", "Never"});
  else if (spec.pod_failure_policy().is_set() && restart != "Never")
    out.invalid(restart, "only \"Never\" is supported when podFailurePolicy is specified");
}

void check_job(report& out, const json::object& body) {
  const batchv1::job_field job(body);
  const auto spec = job.spec();
  if (!out.updates()) check_generated(out, body, spec);
  const auto selector = spec.selector();
  if (!selector) out.required(selector);
  check_job_spec(out, spec);
  if (selector) {
    const auto labels = spec.template_().metadata().labels();
    auto parsed = api::label_selector::from_document(selector.if_object());
    if (parsed && !parsed->matches(labels.document()))
      out.invalid_shown(labels, shown_map(labels.if_object()), "`selector` does not match template `labels`");
  }
  const auto completions = spec.completions();
  if (out.updates() || spec.completion_mode() != "Indexed" || *completions <= 0) return;
  const auto name = job.metadata().name();
  auto longest = fmt::format("{}-{}", *name, *completions - 1);
  if (!is_dns_label(longest).empty())
    out.invalid(name, fmt::format("will not able to create pod with invalid DNS label: {}", longest));
}

void check_job_update(report& out, const json::object& body, const json::object& old) {
  const auto spec = batchv1::job_field(body).spec(), before = batchv1::job_field(old).spec();
  if (*before.manual_selector()) check_generated(out, body, spec);
  // The work of an indexed job may be resized, together with its parallelism.
  bool indexed = spec.completion_mode() == "Indexed";
  const auto completions = spec.completions(), old_completions = before.completions();
  if (!indexed)
    check_immutable(out, completions, old_completions);
  else if (*completions != *old_completions && *completions != *spec.parallelism())
    out.invalid(completions, "can only be modified in tandem with spec.parallelism");
  check_immutable(out, spec.selector(), before.selector());
  auto now_pod = spec.template_().document(), old_pod = before.template_().document();
  if (rests(old)) {
    auto forget = [&](api::path where) {
      api::erase_at(now_pod, where);
      api::erase_at(old_pod, where);
    };
    forget({"spec", "nodeSelector"});
    forget({"spec", "tolerations"});
    forget({"spec", "affinity", "nodeAffinity"});
    // The affinity may be added or removed together with its node affinity.
    for (auto* pod : {&now_pod, &old_pod})
      api::ensure_object(*pod, {"spec", "affinity"});
    forget({"spec", "schedulingGates"});
    forget({"metadata", "labels"});
    forget({"metadata", "annotations"});
    forget_resources(now_pod);
    forget_resources(old_pod);
  }
  if (!schema::equal(schema::builtin_type("core.v1.PodTemplateSpec"), now_pod, old_pod)) {
    if (rests(old))
      out.invalid_shown(spec.template_().spec(), shown_as("core.v1.PodSpec", spec.template_().spec().raw()), immutable);
    else
      out.invalid_shown(spec.template_(), shown_as("core.v1.PodTemplateSpec", spec.template_().raw()), immutable);
  }
  check_immutable(out, spec.completion_mode(), before.completion_mode());
  check_immutable(out, spec.pod_failure_policy(), before.pod_failure_policy(), "batch.v1.PodFailurePolicy");
  check_immutable(out, spec.backoff_limit_per_index(), before.backoff_limit_per_index());
  check_immutable(out, spec.managed_by(), before.managed_by());
  check_immutable(out, spec.success_policy(), before.success_policy(), "batch.v1.SuccessPolicy");
}

} // namespace troupe::policies::validation
