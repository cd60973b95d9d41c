#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/controller_manager/job/job_census.hpp"
#include <filesystem>
#include <fstream>
#include <iterator>

namespace troupe::actors::controller {

namespace {

/// The system's time zone database, of which each file is read once. Its files are small, and few are in use.
class system_zones {
public:
  const controllers::cron_zone* find(const std::string& name) {
    if (name.find("..") != name.npos) return nullptr;
    auto found = zones_.find(name);
    if (found == zones_.end()) {
      auto zone = controllers::cron_zone::parse(bytes_of("/usr/share/zoneinfo/" + name));
      // Hosts without the database know at least this one.
      if (!zone && name == "UTC") zone.emplace();
      // Another database may be installed later.
      if (!zone) return nullptr;
      found = zones_.emplace(name, std::move(*zone)).first;
    }
    return &found->second;
  }

private:
  /// Regions are folders.
  static std::string bytes_of(const std::string& path) {
    std::error_code error;
    if (!std::filesystem::is_regular_file(path, error)) return {};
    std::ifstream file(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  std::map<std::string, controllers::cron_zone> zones_;
};

} // namespace

binding cron_job() {
  auto zones = std::make_shared<system_zones>();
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
              [zones](const tables& view, const api::object_key& key, api::time_point now) {
                auto zone = [&](const std::string& name) { return zones->find(name); };
                return controllers::plan_cron_job(
                    {view.of(controllers::cron_jobs_type), view.of(controllers::jobs_type), zone}, key, now);
              }};
}

} // namespace troupe::actors::controller
