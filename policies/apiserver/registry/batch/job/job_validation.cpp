#include "policies/api/schema/equality.hpp"
#include "policies/api/selector.hpp"
#include "policies/apiserver/registry/batch/job/job.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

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
