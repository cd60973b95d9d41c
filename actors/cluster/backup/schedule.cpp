#include "actors/cluster/backup/schedule.hpp"
#include "actors/backup/interface/schedule_client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/host_reporter.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/volumes/interface/volume_schedule.hpp"
#include "policies/framework/health/problems/backup_degraded.hpp"
#include "policies/framework/health/problems/volume_backup_failed.hpp"

namespace troupe::actors::backup {

namespace {

using policies::cluster::backup_result;

constexpr metrics::family failures_metric{"troupe_backup_failures_total", "counter",
                                          "Failed attempts to save or upload a scheduled backup."};

struct schedule_state {
  static inline const char* name = "backup_schedule";
  using self_pointer = stateful<schedule_state, schedule_actor::base>*;
  explicit schedule_state(self_pointer s) : self(s) {}
  ~schedule_state() {
    *canceled = true;
    if (round) actors::notify(round, caf::exit_msg{{}, caf::exit_reason::user_shutdown});
  }

  void start_round(bool list_only);
  void round_ended(const caf::error& reason);
  void check();
  void respond(const backup_result& result);

  self_pointer self;
  environment_ptr env;
  directory::directory_actor directory;
  schedule_config config;
  events::host_reporter reporter;
  caf::actor round;
  std::shared_ptr<backup_result> round_result; ///< Belongs to the round until it has exited
  std::shared_ptr<std::atomic<bool>> canceled = std::make_shared<std::atomic<bool>>(false);
  backup_result last;
  volume_schedule volumes;
  /// The requests for a backup outside the schedule: those for the next round, and those for the current one
  std::vector<response_promise<std::string, std::string>> waiting, served;
  std::optional<api::time_point> next_round; ///< Unset until the first listing has ended
  actor_timer timer{self->core(), "check", [this] { check(); }};
  std::shared_ptr<metrics::cell> saved_at, uploaded_at, on_same_disk, failures;
};

void schedule_state::start_round(bool list_only) {
  round_result = std::make_shared<backup_result>(backup_result{last.saved, last.uploaded, {}});
  const auto store = [to = round_result](backup_result result) { *to = std::move(result); };
  served = std::exchange(waiting, {});
  round = spawn_round(*self, env, directory, config, {list_only, canceled, store, last, !served.empty()});
  self->monitor(round);
}

void schedule_state::respond(const backup_result& result) {
  const auto location = result.created.empty() ? "" : config.node_name + ":" + result.created;
  for (const auto& promise : std::exchange(served, {}))
    promise.deliver(location, result.failure.message);
}

void schedule_state::round_ended(const caf::error& reason) {
  round = nullptr;
  auto result = *round_result;
  if (reason) result.failure = {"BackupFailed", text_of(reason)};
  respond(result);
  if (!result.failure.reason.empty()) ++*failures;
  last = std::move(result);
  const auto seconds = [](std::optional<api::time_point> time) {
    return time ? std::chrono::floor<std::chrono::seconds>(*time).time_since_epoch().count() : 0;
  };
  *saved_at = seconds(last.saved);
  *on_same_disk = last.is_on_same_disk ? 1 : 0;
  if (uploaded_at) *uploaded_at = seconds(last.uploaded);
  const auto now = env->now();
  const auto listing_period =
      config.open_remote ? policies::cluster::bucket_listing_period : policies::cluster::directory_listing_period;
  next_round = next_round ? policies::cluster::next_backup_round(last, config.interval, now, listing_period)
                          : now + policies::cluster::backup_retry_delay(config.interval);
  check();
}

/// Runs at least every few minutes, because the wall clock can be set, and a round can hang.
void schedule_state::check() {
  const auto now = env->now();
  auto problem = policies::cluster::backup_problem(last, config.interval, now);
  if (problem.reason.empty()) problem = volumes.failure;
  reporter.report(problem);
  // After a long stop, the newest backup is old only until the first round has run.
  const auto first_round =
      std::chrono::ceil<std::chrono::seconds>(2 * policies::cluster::backup_retry_delay(config.interval));
  const health::reporter problems(*self);
  const bool is_for_volumes = problem == volumes.failure;
  if (problem.reason.empty())
    problems.clear(health::backup_degraded);
  else
    problems.raise(is_for_volumes ? health::volume_backup_failed : health::backup_degraded, {},
                   is_for_volumes ? volumes.failure_details : problem.message,
                   last.failure.reason.empty() && volumes.failure.reason.empty() ? first_round
                                                                                 : std::chrono::seconds(0));
  auto remaining = next_round.value_or(now) - now;
  if (!waiting.empty()) {
    // Two backups of the same second would need a sequence number in their name.
    const api::time_point second = std::chrono::floor<std::chrono::seconds>(now);
    remaining = last.saved == second ? second + std::chrono::seconds(1) - now : api::duration{0};
  }
  const bool clock_was_set_back = remaining > config.interval;
  if (!round && (remaining <= api::duration{0} || clock_was_set_back)) start_round(false);
  const auto longest = policies::cluster::backup_retry_delay(config.interval);
  timer.restart(round ? longest : std::min(remaining, longest));
}

api::json::object describe(const schedule_state& s) {
  const auto text = [](std::optional<api::time_point> time) { return time ? api::format_time(*time) : std::string(); };
  return {{"running", static_cast<bool>(s.round)},
          {"saved", text(s.last.saved)},
          {"uploaded", text(s.last.uploaded)},
          {"nextRound", text(s.next_round)},
          {"error", s.last.failure.message}};
}

schedule_actor::behavior_type backup_schedule(schedule_state::self_pointer self, environment_ptr env,
                                              directory::directory_actor directory, schedule_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = std::move(directory);
  s.config = std::move(config);
  s.reporter.start(dependencies(self, s.directory), s.env,
                   {s.config.node_name, "backup", health::backup_degraded.reason});
  auto& instruments = metrics::instruments::instance();
  s.failures = instruments.count(failures_metric, {});
  s.saved_at = instruments.count(last_success_metric, {{"target", "directory"}});
  s.on_same_disk = instruments.count(same_disk_metric, {{"target", "cluster"}});
  if (s.config.open_remote) s.uploaded_at = instruments.count(last_success_metric, {{"target", "s3"}});
  self->set_down_handler([&s](caf::down_msg& down) { s.round_ended(down.reason); });
  tell_state(self, [&s] { return describe(s); });
  s.start_round(true);
  if (s.config.host) {
    s.volumes.context = {s.env, s.directory, s.config, &self->core()};
    dependencies(self, s.directory).bind(roles::api_server, s.volumes.context.server);
    start_task(s.volumes.run([&s] {
      if (!s.volumes.failure.reason.empty()) ++*s.failures;
      s.check();
    }));
  }
  directory::offer(s.directory, roles::backup_schedule, self);
  return {
      [&s](run_atom) -> caf::result<std::string, std::string> {
        constexpr std::size_t waiting_max = 16;
        if (s.waiting.size() >= waiting_max) return make_error(errc::overloaded, "too many backups are requested");
        const auto promise = s.waiting.emplace_back(s.self->make_promise<std::string, std::string>());
        s.check();
        return promise;
      },
      [&s](cancel_atom) { return s.volumes.cancel(); },
  };
}

} // namespace

caf::actor spawn_schedule(caf::local_actor& parent, const environment_ptr& env,
                          const directory::directory_actor& directory, schedule_config config) {
  return any_actor(parent.spawn(backup_schedule, env, directory, std::move(config))).handle();
}

} // namespace troupe::actors::backup
