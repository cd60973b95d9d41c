#include "policies/controller_manager/job/job.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "policies/controller_manager/job/job_census.hpp"
#include <filesystem>

namespace troupe::actors::controller {

namespace {

std::optional<absl::TimeZone> load_time_zone(const std::string& name) {
  // UTC must work on hosts that have no time zone database.
  if (name == "UTC") return absl::UTCTimeZone();
  // Abseil also caches failures, so check first that the file exists: the database may be installed later.
  const auto path = "/usr/share/zoneinfo/" + name;
  std::error_code error;
  if (name.find("..") != name.npos || !std::filesystem::is_regular_file(path, error)) return std::nullopt;
  absl::TimeZone zone;
  return absl::LoadTimeZone(path, &zone) ? std::optional(zone) : std::nullopt;
}

} // namespace

binding job() {
  // A new controller forgets how long to wait after failures whose pods are gone, as Kubernetes' does.
  auto memory = std::make_shared<controllers::job_memory>();
  return {.name = "job",
          .types = {controllers::jobs_type, pods},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                controllers::job_view all{view.of(controllers::jobs_type), view.of(pods)};
                if (type == pods) {
                  owners_of_change(c, "Job", all.jobs, add);
                  if (c.after && controllers::is_stray_pod(all, *c.after)) add(controllers::stray_pod_key(*c.after));
                  return;
                }
                own_key(c, add);
                if (c.after && !controllers::is_finished_job(*c.after)) return;
                auto& any = c.after ? c.after : c.before;
                for (auto& pod : all.pods.controlled_by(any->ns(), any->uid()))
                  if (controllers::is_tracked(*pod)) add(controllers::stray_pod_key(*pod));
              },
          .plan =
              [memory](const tables& view, const api::object_key& key, api::time_point now) {
                controllers::job_view all{view.of(controllers::jobs_type), view.of(pods)};
                if (controllers::is_stray_pod_key(key)) return controllers::plan_stray_pod(all, key, now);
                return controllers::plan_job(all, key, *memory, now);
              },
          .creates_pods_once = true};
}

binding cron_job() {
  return {.name = "cronjob",
          .types = {controllers::cron_jobs_type, controllers::jobs_type},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == controllers::cron_jobs_type) return own_key(c, add);
                // Jobs without owner are never adopted.
                auto& any = c.after ? c.after : c.before;
                if (any->controller_owner()) owners_of_change(c, "CronJob", view.of(controllers::cron_jobs_type), add);
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_cron_job(
                    {view.of(controllers::cron_jobs_type), view.of(controllers::jobs_type), load_time_zone}, key, now);
              }};
}

} // namespace troupe::actors::controller
