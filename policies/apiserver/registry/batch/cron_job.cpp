#include "policies/api/views/batch_v1.hpp"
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

void check_zone(report& out, const json::object& spec) {
  if (absent(spec, "timeZone")) return;
  auto zone = api::string_at(spec, {"timeZone"});
  auto at = spec_at / "timeZone";
  if (zone.empty())
    out.invalid(at, zone, "timeZone must be nil or non-empty string");
  else if (zone == "Local" || zone == "local")
    out.invalid(at, zone, "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones");
  else if (!zone_shaped(zone))
    out.invalid(at, zone, fmt::format("unknown time zone {}", zone));
}

void check_cron_job(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  auto schedule = api::string_at(spec, {"schedule"});
  if (schedule.empty())
    out.required(spec_at / "schedule");
  else {
    if (auto wrong = schedule_error(schedule)) out.invalid(spec_at / "schedule", schedule, std::string_view(*wrong));
    if (schedule.find("TZ") != std::string_view::npos)
      out.invalid(spec_at / "schedule", schedule,
                  absent(spec, "timeZone") ? "cannot use TZ or CRON_TZ in schedule, use timeZone field instead"
                                           : "cannot use both timeZone field and TZ or CRON_TZ in schedule");
  }
  check_not_negative(out, spec_at, spec, "startingDeadlineSeconds");
  check_zone(out, spec);
  check_one_of(out, spec_at / "concurrencyPolicy", api::string_at(spec, {"concurrencyPolicy"}),
               {"Allow", "Forbid", "Replace"});
  auto at = spec_at / "jobTemplate.spec";
  auto& shape = object_or_empty(spec, {"jobTemplate", "spec"});
  check_job_spec(out, at, shape);
  if (!absent(shape, "selector"))
    out.invalid_shown(at / "selector", shown_selector(shape.if_contains("selector")),
                      "`selector` will be auto-generated");
  if (api::bool_at(shape, {"manualSelector"}))
    out.add_shown(api::field_error_type::not_supported, at / "manualSelector", "true",
                  "supported values: \"nil\", \"false\"");
  for (auto name : {"successfulJobsHistoryLimit", "failedJobsHistoryLimit"})
    check_not_negative(out, spec_at, spec, name);
}

void check_cron_job_create(report& out, const json::object& body) {
  // Eleven characters are left for the suffix of its jobs.
  constexpr std::size_t name_max = 52;
  if (auto name = api::string_at(body, {"metadata", "name"}); name.size() > name_max)
    out.invalid(field_path("metadata.name"), name, "must be no more than 52 characters");
}

void check_time_zone(const host_questions& host, const json::object& body, api::field_errors& errors) {
  auto zone = api::string_at(body, {"spec", "timeZone"});
  if (!host.knows_zone || zone.empty() || host.knows_zone(zone)) return;
  errors.push_back({api::field_error_type::invalid, "spec.timeZone", fmt::format("\"{}\"", zone),
                    fmt::format("unknown time zone {}", zone)});
}

void warn_cron_job(texts& out, const change& c) {
  constexpr field_path at("spec.jobTemplate.spec");
  if (c.creates()) about_name(out, c.body, pod_names);
  auto* spec = c.respecified() ? api::object_at(c.spec(), {"jobTemplate", "spec"}) : nullptr;
  if (spec) warn_job_spec(out, at, *spec);
  if (!c.creates() && api::string_at(c.spec(), {"schedule"}).find("TZ") != std::string_view::npos)
    out.emplace_back("cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see "
                     "https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details");
}

json::value suspended(const row& r) {
  auto* value = find(r.body, {"spec", "suspend"});
  if (!value || !value->is_bool()) return "<unset>";
  return value->get_bool() ? "True" : "False";
}

json::value last_schedule(const row& r) {
  auto time = string_at(r.body, {"status", "lastScheduleTime"});
  return time.empty() ? json::value("<none>") : json::value(age(time, r.now));
}

const json::object* cron_pod(const row& r) {
  return object_at(r.body, {"spec", "jobTemplate", "spec", "template", "spec"});
}

constexpr column cron_job_columns[] = {
    name_column,
    {"Schedule", "string", "", 0, "Schedule, in cron format.",
     cell([](batchv1::cron_job job) { return job.spec().schedule(); })},
    {"Timezone", "string", "", 0, "Time zone of the schedule.",
     cell([](batchv1::cron_job job) { return non_empty_or(job.spec().time_zone(), "<none>"); })},
    {"Suspend", "boolean", "", 0, "Whether new Jobs are suspended.", suspended},
    {"Active", "integer", "", 0, "Number of running Jobs.",
     [](const row& r) -> json::value { return count_at(r.body, {"status", "active"}); }},
    {"Last Schedule", "string", "", 0, "Time since the last Job was scheduled.", last_schedule},
    age_column,
    {"Containers", "string", "", 1, "Names of the containers in the template.",
     [](const row& r) { return json::value(container_list(cron_pod(r), "name")); }},
    {"Images", "string", "", 1, "Images of the containers in the template.",
     [](const row& r) { return json::value(container_list(cron_pod(r), "image")); }},
    {"Selector", "string", "", 1, "Label selector for a Job's pods.",
     [](const row& r) {
       return json::value(selector_text(object_at(r.body, {"spec", "jobTemplate", "spec", "selector"})));
     }},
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
