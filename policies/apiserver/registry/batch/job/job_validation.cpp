#include "policies/api/schema/equality.hpp"
#include "policies/api/selector.hpp"
#include "policies/apiserver/registry/batch/job/job.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

constexpr std::int64_t indexes_max = 100000, many_completions = 100000, parallelism_of_many = 10000;

void check_indexed(report& out, const field_path& at, const json::object& spec) {
  auto parallelism = api::int_at(spec, {"parallelism"}), completions = api::int_at(spec, {"completions"}),
       failed = api::int_at(spec, {"maxFailedIndexes"});
  bool limited = !absent(spec, "maxFailedIndexes");
  if (absent(spec, "completions")) out.required(at / "completions", "when completion mode is Indexed");
  if (parallelism > indexes_max)
    out.invalid(at / "parallelism", parallelism,
                fmt::format("must be less than or equal to {} when completion mode is Indexed", indexes_max));
  if (limited && !absent(spec, "completions") && failed > completions)
    out.invalid(at / "maxFailedIndexes", failed, "must be less than or equal to completions");
  if (limited && failed > indexes_max)
    out.invalid(at / "maxFailedIndexes", failed, fmt::format("must be less than or equal to {}", indexes_max));
  if (completions <= many_completions || absent(spec, "backoffLimitPerIndex")) return;
  auto why = fmt::format(
      "must be less than or equal to {} when completions are above {} and used with backoff limit per index",
      parallelism_of_many, many_completions);
  if (!limited)
    out.required(at / "maxFailedIndexes",
                 fmt::format("must be specified when completions is above {}", many_completions));
  if (parallelism > parallelism_of_many) out.invalid(at / "parallelism", parallelism, why);
  if (limited && failed > parallelism_of_many) out.invalid(at / "maxFailedIndexes", failed, why);
}

void check_mode(report& out, const field_path& at, const json::object& spec) {
  auto mode = api::string_at(spec, {"completionMode"});
  if (!absent(spec, "completionMode") && mode != "NonIndexed" && mode != "Indexed")
    out.not_supported(at / "completionMode", mode, {"NonIndexed", "Indexed"});
  if (!absent(spec, "maxFailedIndexes") && absent(spec, "backoffLimitPerIndex"))
    out.required(at / "backoffLimitPerIndex", "when maxFailedIndexes is specified");
  if (mode == "Indexed") return check_indexed(out, at, spec);
  if (!mode.empty() && mode != "NonIndexed") return;
  for (auto name : {"backoffLimitPerIndex", "maxFailedIndexes"})
    if (!absent(spec, name)) out.invalid(at / name, api::int_at(spec, {name}), "requires indexed completion mode");
  if (!absent(spec, "successPolicy"))
    out.invalid_shown(at / "successPolicy", shown_as("batch.v1.SuccessPolicy", spec.if_contains("successPolicy")),
                      "requires indexed completion mode");
}

/// The selector and the labels that the server sets, unless the user takes that over.
void check_generated(report& out, const json::object& body, const json::object& spec) {
  if (api::bool_at(spec, {"manualSelector"}) || absent(spec, "selector")) return;
  auto uid = api::string_at(body, {"metadata", "uid"}), name = api::string_at(body, {"metadata", "name"});
  if (uid.empty()) return out.required(field_path("metadata.uid"));
  auto* labels = api::object_at(spec, {"template", "metadata", "labels"});
  auto at = spec_at / "template.metadata.labels";
  for (auto [key, wanted] : {std::pair<std::string_view, std::string_view>{"controller-uid", uid},
                             {"job-name", name},
                             {"batch.kubernetes.io/controller-uid", uid},
                             {"batch.kubernetes.io/job-name", name}}) {
    auto value = labels ? api::string_at(*labels, {key}) : std::string_view();
    if (!labels || !labels->contains(key))
      out.required(at.key(key), fmt::format("must be '{}'", wanted));
    else if (value != wanted)
      out.invalid(at.key(key), value, fmt::format("must be '{}'", wanted));
  }
  const api::string_map selector(api::object_at(spec, {"selector", "matchLabels"}));
  if (selector["batch.kubernetes.io/controller-uid"] != uid && selector["controller-uid"] != uid)
    out.invalid_shown(spec_at / "selector", shown_selector(spec.if_contains("selector")),
                      "`selector` not auto-generated");
}

/// Whether nothing of the job runs, so that its next pods may still be changed.
bool rests(const json::object& job) {
  if (!api::bool_at(spec_of(job), {"suspend"}) || api::int_at(job, {"status", "active"}) != 0) return false;
  bool held = !api::find(job, {"status", "startTime"});
  for (const auto& condition : objects_in(api::array_at(job, {"status", "conditions"})))
    held |= api::string_at(condition, {"type"}) == "Suspended" && api::string_at(condition, {"status"}) == "True";
  return held;
}

void forget_resources(json::object& pod) {
  if (auto* spec = defaulting::object_in(pod, "spec"))
    for (auto list : {"containers", "initContainers"})
      defaulting::each(*spec, list, [](json::object& container) { container.erase("resources"); });
}

} // namespace

void check_job_spec(report& out, const field_path& at, const json::object& spec) {
  for (auto name : {"parallelism", "completions", "activeDeadlineSeconds", "backoffLimit", "ttlSecondsAfterFinished",
                    "backoffLimitPerIndex", "maxFailedIndexes"})
    check_not_negative(out, at, spec, name);
  if (auto manager = api::string_at(spec, {"managedBy"}); !absent(spec, "managedBy")) {
    constexpr std::size_t bytes_max = 63;
    out.invalid(at / "managedBy", manager, is_domain_prefixed_path(manager));
    if (manager.size() > bytes_max) out.too_long(at / "managedBy", bytes_max);
  }
  check_mode(out, at, spec);
  check_failure_policy(out, at, spec);
  check_success_policy(out, at, spec);
  auto pod_at = at / "template";
  check_template(out, pod_at, object_or_empty(spec, {"template"}));
  auto restart = api::string_at(spec, {"template", "spec", "restartPolicy"});
  if (restart.empty() || restart == "Always")
    out.required(pod_at / "spec.restartPolicy", "valid values: \"OnFailure\", \"Never\"");
  else if (restart != "OnFailure" && restart != "Never")
    out.not_supported(pod_at / "spec.restartPolicy", restart, {"OnFailure", "Never"});
  else if (!absent(spec, "podFailurePolicy") && restart != "Never")
    out.invalid(pod_at / "spec.restartPolicy", restart,
                "only \"Never\" is supported when podFailurePolicy is specified");
}

void check_job(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  if (!out.updates()) check_generated(out, body, spec);
  auto* selector = api::object_at(spec, {"selector"});
  if (!selector) out.required(spec_at / "selector");
  check_job_spec(out, spec_at, spec);
  if (selector) {
    auto* labels = api::object_at(spec, {"template", "metadata", "labels"});
    auto parsed = api::label_selector::from_document(selector);
    if (parsed && !parsed->matches(labels ? *labels : no_object))
      out.invalid_shown(spec_at / "template.metadata.labels", shown_map(labels),
                        "`selector` does not match template `labels`");
  }
  auto completions = api::int_at(spec, {"completions"});
  if (out.updates() || api::string_at(spec, {"completionMode"}) != "Indexed" || completions <= 0) return;
  auto name = api::string_at(body, {"metadata", "name"});
  auto longest = fmt::format("{}-{}", name, completions - 1);
  if (!is_dns_label(longest).empty())
    out.invalid(field_path("metadata.name"), name,
                fmt::format("will not able to create pod with invalid DNS label: {}", longest));
}

void check_job_update(report& out, const json::object& body, const json::object& old) {
  auto &spec = spec_of(body), &before = spec_of(old);
  if (api::bool_at(before, {"manualSelector"})) check_generated(out, body, spec);
  // The work of an indexed job may be resized, together with its parallelism.
  bool indexed = api::string_at(spec, {"completionMode"}) == "Indexed";
  auto completions = api::int_at(spec, {"completions"}), old_completions = api::int_at(before, {"completions"});
  if (!indexed)
    check_immutable(out, spec_at / "completions", spec.if_contains("completions"), before.if_contains("completions"));
  else if (completions != old_completions && completions != api::int_at(spec, {"parallelism"}))
    out.invalid(spec_at / "completions", completions, "can only be modified in tandem with spec.parallelism");
  check_immutable(out, spec_at / "selector", spec.if_contains("selector"), before.if_contains("selector"));
  auto now_pod = object_or_empty(spec, {"template"}), old_pod = object_or_empty(before, {"template"});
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
      out.invalid_shown(spec_at / "template.spec", shown_as("core.v1.PodSpec", api::find(spec, {"template", "spec"})),
                        immutable);
    else
      out.invalid_shown(spec_at / "template", shown_as("core.v1.PodTemplateSpec", spec.if_contains("template")),
                        immutable);
  }
  for (auto [name, type] : {std::pair{"completionMode", ""},
                            {"podFailurePolicy", "batch.v1.PodFailurePolicy"},
                            {"backoffLimitPerIndex", ""},
                            {"managedBy", ""},
                            {"successPolicy", "batch.v1.SuccessPolicy"}})
    check_immutable(out, spec_at / name, spec.if_contains(name), before.if_contains(name), type);
}

} // namespace troupe::policies::validation
