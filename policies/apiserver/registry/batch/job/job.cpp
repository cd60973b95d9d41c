#include "policies/apiserver/registry/batch/job/job.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/workload.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void set_job_spec(json::object& spec) {
  if (absent(spec, "completions") && absent(spec, "parallelism")) spec["completions"] = 1;
  fill_absent(spec, "parallelism", 1);
  constexpr int unlimited = 2147483647;
  fill_absent(spec, "backoffLimit", absent(spec, "backoffLimitPerIndex") ? 6 : unlimited);
  fill_absent(spec, "completionMode", "NonIndexed");
  fill_absent(spec, "suspend", false);
  fill_absent(spec, "manualSelector", false);
  set_failure_conditions(spec);
  fill_absent(spec, "podReplacementPolicy", absent(spec, "podFailurePolicy") ? "TerminatingOrFailed" : "Failed");
  set_template(spec);
}

/// A Job without labels gets those of its pods.
void inherit_labels(json::object& body) {
  const batchv1::job job(body);
  const auto labels = job.spec().template_().metadata().labels();
  if (labels && job.labels().empty()) api::set_at(body, {"metadata", "labels"}, labels.document());
}

void set_job(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  set_job_spec(*spec);
  inherit_labels(body);
}

void create_job(json::object& body, const context&) {
  auto* spec = body.if_contains("spec");
  if (!spec || !spec->is_object() || batchv1::job_spec(spec).manual_selector().value_or(false)) return;
  auto uid = std::string(batchv1::job(body).uid()), name = std::string(batchv1::job(body).name());
  auto& members = spec->get_object();
  auto& labels = api::ensure_object(members, {"template", "metadata", "labels"});
  for (auto& [key, value] : {std::pair<std::string_view, const std::string&>{"job-name", name},
                             {"batch.kubernetes.io/job-name", name},
                             {"controller-uid", uid},
                             {"batch.kubernetes.io/controller-uid", uid}})
    if (!labels.contains(key)) labels[key] = value;
  auto& selected = api::ensure_object(members, {"selector", "matchLabels"});
  constexpr std::string_view owner = "batch.kubernetes.io/controller-uid";
  if (!selected.contains(owner)) selected[owner] = uid;
  inherit_labels(body);
}

void warn_job(texts& out, const change& c) {
  if (c.creates()) about_name(out, c.body, pod_names);
  if (c.respecified()) warn_job_spec(out, batchv1::job_field(c.body).spec());
}

json::value job_status(const row& r) {
  const batchv1::job job(r.body);
  for (const auto* type : {"Complete", "Failed"})
    if (api::is_condition_true(job.status().conditions(), type)) return type;
  if (job.deleting()) return "Terminating";
  for (const auto* type : {"Suspended", "FailureTarget", "SuccessCriteriaMet"})
    if (api::is_condition_true(job.status().conditions(), type)) return type;
  return "Running";
}

json::value job_completions(const row& r) {
  auto succeeded = batchv1::job(r.body).status().succeeded();
  if (const auto wanted = batchv1::job_field(r.body).spec().completions(); wanted.raw() && wanted.raw()->is_number())
    return json::value(fmt::format("{}/{}", succeeded, scalar_text(wanted.raw(), "0")));
  auto parallelism = batchv1::job(r.body).spec().parallelism().value_or(0);
  return json::value(parallelism > 1 ? fmt::format("{}/1 of {}", succeeded, parallelism)
                                     : fmt::format("{}/1", succeeded));
}

json::value job_duration(const row& r) {
  const auto status = batchv1::job(r.body).status();
  const auto start = status.start_time();
  if (!start) return "";
  return json::value(api::human_duration(status.completion_time().value_or(r.now) - *start));
}

constexpr column job_columns[] = {
    name_column,
    {"Status", "string", "", 0, "Status of the Job.", job_status},
    {"Completions", "string", "", 0, "Succeeded pods out of desired completions.", job_completions},
    {"Duration", "string", "", 0, "How long the Job ran or has been running.", job_duration},
    age_column,
    containers_column,
    images_column,
    selector_column,
};

} // namespace

void set_failure_conditions(json::object& job_spec) {
  if (auto* policy = object_in(job_spec, "podFailurePolicy"))
    each(*policy, "rules", [](json::object& rule) {
      each(rule, "onPodConditions", [](json::object& pattern) { fill_blank(pattern, "status", "True"); });
    });
}

void warn_job_spec(texts& out, const batchv1::job_spec_field& spec) {
  constexpr std::int64_t completions_max = 100'000, parallelism_max = 10'000;
  if (spec.completion_mode() == "Indexed" && *spec.completions() > completions_max &&
      *spec.parallelism() > parallelism_max)
    say(out, spec,
        "In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes "
        "might not be able to track completedIndexes when a big number of indexes fail");
  if (const auto pod = spec.template_()) about_pod(out, pod, pod.document());
}

kind job_kind() {
  return {.defaults = set_job,
          .valid = {.always = check_job, .update = check_job_update, .status = check_job_status},
          .prepare = {.create = create_job},
          .warn = warn_job,
          .columns = table_columns<job_columns>};
}

} // namespace troupe::policies::kinds
