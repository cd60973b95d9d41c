#include "actors/cluster/backup/volume_schedule.hpp"
#include "actors/cluster/backup/volume_catalog.hpp"
#include "policies/cluster/backup_schedule.hpp"
#include <fmt/format.h>

namespace troupe::actors::backup {

namespace {

policies::node::component_failure volume_round_failure(const api::json::object& status) {
  auto errors = api::strings_at(status, {"result", "errors"});
  if (status.contains("error")) errors.emplace_back(api::string_at(status, {"error"}));
  if (errors.empty()) return {};
  const auto others = fmt::format(" (and {} more; 'troupe volume backup --all' shows them)", errors.size() - 1);
  return {"VolumeBackupFailed", errors.front() + (errors.size() > 1 ? others : "")};
}

} // namespace

task<> volume_schedule::run(std::function<void()> changed) {
  const auto interval = context.settings.interval;
  const auto round_limit = std::max<api::duration>(interval, std::chrono::minutes(10));
  const api::json::object request{{"onlyDue", true}};
  bool is_used = false;
  int failed_listings = 0;
  for (;;) {
    co_await wait_for(*context.core, policies::cluster::backup_retry_delay(interval));
    try {
      const auto found = co_await find_local_claims(context.api_client(), "");
      is_used = !found.errors.empty() || std::ranges::any_of(found.claims, &local_claim::selected);
      failed_listings = 0;
    } catch (const std::runtime_error&) {
      // The round tries again, and reports the error. A short outage does not concern a cluster without such backups.
      is_used = is_used || ++failed_listings >= 3;
    }
    if (!is_used) {
      if (!std::exchange(failure, {}).reason.empty()) changed();
      continue;
    }
    const running_operation round(context.core->self(), context, back_up_volumes, request);
    constexpr std::chrono::milliseconds poll_interval{250};
    for (api::duration elapsed{}; !round.done(); elapsed += poll_interval) {
      co_await wait_for(*context.core, poll_interval);
      if (elapsed < round_limit || failure.reason == "BackupStale") continue;
      failure = {"BackupStale",
                 fmt::format("the volume backups have not finished after {}: {}", api::human_duration(elapsed),
                             api::string_at(round.status(), {"progress"}))};
      changed();
    }
    failure = volume_round_failure(round.status());
    changed();
  }
}

} // namespace troupe::actors::backup
