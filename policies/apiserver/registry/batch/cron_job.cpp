#include "policies/api/views/batch_v1.hpp"
#include "policies/apiserver/fields/batch_v1.hpp"
#include "policies/apiserver/registry/batch/cron_schedule.hpp"
#include "policies/apiserver/registry/batch/job/job.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/workload.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void set_cron_job(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  fill_blank(*spec, "concurrencyPolicy", "Allow");
  fill_absent(*spec, "suspend", false);
  fill_absent(*spec, "successfulJobsHistoryLimit", 3);
  fill_absent(*spec, "failedJobsHistoryLimit", 1);
  // The job's own defaults are set when the job is made from the template; only its pods' are set here.
  if (auto* job = object_in(*spec, "jobTemplate"))
    if (auto* job_spec = object_in(*job, "spec")) {
      set_failure_conditions(*job_spec);
      set_template(*job_spec);
    }
}

bool zone_shaped(std::string_view zone) {
  return std::ranges::all_of(zone,
                             [](char c) { return text::is_alnum(c) || c == '/' || c == '_' || c == '-' || c == '+'; });
}

void check_zone(report& out, const string_field& zone) {
  if (!zone.is_set()) return;
  if (zone.empty())
    out.invalid(zone, "timeZone must be nil or non-empty string");
  else if (zone == "Local" || zone == "local")
    out.invalid(zone, "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones");
  else if (!zone_shaped(*zone))
    out.invalid(zone, fmt::format("unknown time zone {}", *zone));
}

void check_cron_job(report& out, const json::object& body) {
  const auto spec = batchv1::cron_job_field(body).spec();
  const auto schedule = spec.schedule();
  if (schedule.empty())
    out.required(schedule);
  else {
    if (const auto valid = validate_schedule(*schedule); !valid) out.invalid(schedule, valid.error().message());
    if ((*schedule).find("TZ") != std::string_view::npos)
      out.invalid(schedule, !spec.time_zone().is_set()
                                ? "cannot use TZ or CRON_TZ in schedule, use timeZone field instead"
                                : "cannot use both timeZone field and TZ or CRON_TZ in schedule");
  }
  check_not_negative(out, spec.starting_deadline_seconds());
  check_zone(out, spec.time_zone());
  check_one_of(out, spec.concurrency_policy(), {"Allow", "Forbid", "Replace"});
  const auto shape = spec.job_template().spec();
  check_job_spec(out, shape);
  if (shape.selector().is_set())
    out.invalid_shown(shape.selector(), shown_selector(shape.selector().raw()), "`selector` will be auto-generated");
  if (*shape.manual_selector())
    out.add_shown(api::field_error_type::not_supported, shape.manual_selector(), "true",
                  "supported values: \"nil\", \"false\"");
  for (const auto& field : {spec.successful_jobs_history_limit(), spec.failed_jobs_history_limit()})
    check_not_negative(out, field);
}

void check_cron_job_create(report& out, const json::object& body) {
  // Eleven characters are left for the suffix of its jobs.
  constexpr std::size_t name_max = 52;
  if (const auto name = batchv1::cron_job_field(body).metadata().name(); (*name).size() > name_max)
    out.invalid(name, "must be no more than 52 characters");
}

void check_time_zone(const host_questions& host, const json::object& body, api::field_errors& errors) {
  const auto zone = batchv1::cron_job_field(body).spec().time_zone();
  if (!host.knows_zone || zone.empty() || host.knows_zone(*zone)) return;
  errors.push_back({api::field_error_type::invalid, "spec.timeZone", fmt::format("\"{}\"", *zone),
                    fmt::format("unknown time zone {}", *zone)});
}

void warn_cron_job(texts& out, const change& c) {
  const auto spec = batchv1::cron_job_field(c.body).spec();
  const auto job = spec.job_template().spec();
  if (c.creates()) about_name(out, c.body, pod_names);
  if (c.respecified() && job) warn_job_spec(out, job);
  if (!c.creates() && (*spec.schedule()).find("TZ") != std::string_view::npos)
    out.emplace_back("cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see "
                     "https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details");
}

json::value suspended(const row& r) {
  const auto suspend = batchv1::cron_job(r.body).spec().suspend();
  if (!suspend) return "<unset>";
  return *suspend ? "True" : "False";
}

json::value last_schedule(const row& r) {
  const auto time = batchv1::cron_job_field(r.body).status().last_schedule_time();
  return time.empty() ? json::value("<none>") : json::value(age(*time, r.now));
}

batchv1::job_spec_field job_in(const row& r) { return batchv1::cron_job_field(r.body).spec().job_template().spec(); }

constexpr column cron_job_columns[] = {
    name_column,
    {"Schedule", "string", "", 0, "Schedule, in cron format.",
     cell([](batchv1::cron_job job) { return job.spec().schedule(); })},
    {"Timezone", "string", "", 0, "Time zone of the schedule.",
     cell([](batchv1::cron_job job) { return non_empty_or(job.spec().time_zone(), "<none>"); })},
    {"Suspend", "boolean", "", 0, "Whether new Jobs are suspended.", suspended},
    {"Active", "integer", "", 0, "Number of running Jobs.",
     cell([](batchv1::cron_job job) { return std::ssize(job.status().active()); })},
    {"Last Schedule", "string", "", 0, "Time since the last Job was scheduled.", last_schedule},
    age_column,
    {"Containers", "string", "", 1, "Names of the containers in the template.",
     [](const row& r) { return json::value(container_list(job_in(r).template_().spec().if_object(), "name")); }},
    {"Images", "string", "", 1, "Images of the containers in the template.",
     [](const row& r) { return json::value(container_list(job_in(r).template_().spec().if_object(), "image")); }},
    {"Selector", "string", "", 1, "Label selector for a Job's pods.",
     [](const row& r) { return json::value(selector_text(job_in(r).selector().if_object())); }},
};

} // namespace

kind cron_job_kind() {
  return {.defaults = set_cron_job,
          .valid = {.always = check_cron_job, .create = check_cron_job_create},
          .ask_host = check_time_zone,
          .warn = warn_cron_job,
          .columns = table_columns<cron_job_columns>};
}

} // namespace troupe::policies::kinds
