#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "actors/controller_manager/bindings.hpp"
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
