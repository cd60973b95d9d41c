#include "actors/capacity/disk_monitor.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/blocking/worker.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/capacity_unknown.hpp"
#include "policies/framework/health/problems/data_disk_full.hpp"
#include "policies/framework/health/problems/disk_unresponsive.hpp"
#include "policies/framework/mutations.hpp"

namespace troupe::actors::capacity {

namespace {

using disk_monitor_actor = caf::typed_actor<
    /// The probe has returned.
    caf::reacts_to<runtime::done_atom, std::uint32_t, std::string, runtime::continuation>>;

struct disk_monitor_state {
  static inline const char* name = "disk_monitor";
  using self_pointer = stateful<disk_monitor_state, disk_monitor_actor::base>*;
  explicit disk_monitor_state(self_pointer s) : self(s) {}

  void tick();
  void on_probed(const error_or<disk_space>& space);
  void report();

  self_pointer self;
  disk_monitor_config config;
  std::unique_ptr<runtime::worker_pool> pool;
  std::unique_ptr<impairment_flag> hung, full;
  policies::health::disk_health verdict;
  bool awaits_success = false;
  std::string last_error;
  actor_timer timer{self->core(), "probe_disk", [this] { tick(); }};
};

void disk_monitor_state::tick() {
  if (std::exchange(awaits_success, true)) {
    verdict.waited();
    report();
  }
  timer.restart(policies::health::disk_health::tick_interval);
  if (pool->jobs_in("probe") > 0) return;
  pool->submit("probe", [this] {
    return [this, access = config.probe]() -> std::function<void()> {
      return [this, space = access()] { on_probed(space); };
    };
  });
}

void disk_monitor_state::on_probed(const error_or<disk_space>& space) {
  last_error = space ? std::string() : space.error().message();
  if (!space) return;
  awaits_success = false;
  if (space->total > 0) {
    config.store->total_bytes = space->store_total;
    config.store->free_bytes = static_cast<std::int64_t>(space->store_available);
  }
  const bool is_unknown = config.has_store && space->total == 0;
  const health::reporter problems(*self);
  problems.set(health::capacity_unknown, "disk", is_unknown ? "cannot read the free space of the data directory" : "");
  timer.restart(tick_delay(self->clock(), verdict.responded(*space)));
  report();
}

void disk_monitor_state::report() {
  hung->set(verdict.is_hung());
  full->set(verdict.is_full() && !config.has_store);
  const health::reporter problems(*self);
  const auto subject = "nodes/" + config.node_name;
  std::string cause;
  if (hung->is_set() && !policies::mutations::active(policies::mutations::bug::unreported_disk))
    cause = last_error.empty() ? "the disk of the data directory does not respond" : last_error;
  problems.set(health::disk_unresponsive, subject, cause);
  problems.set(health::data_disk_full, subject, full->is_set() ? "the disk of the data directory is full" : "");
}

disk_monitor_actor::behavior_type disk_monitor(disk_monitor_state::self_pointer self, const environment_ptr& env,
                                               const disk_monitor_config& config) {
  auto& s = self->state;
  s.config = config;
  s.pool = std::make_unique<runtime::worker_pool>(self, *env, 1U);
  s.hung = std::make_unique<impairment_flag>(env->fitness(), impairment::disk_hung);
  s.full = std::make_unique<impairment_flag>(env->fitness(), impairment::disk_full);
  tell_state(self, [&s] {
    return api::json::object{{"hung", s.verdict.is_hung()}, {"full", s.verdict.is_full()}, {"error", s.last_error}};
  });
  s.timer.start(policies::health::disk_health::tick_interval);
  return {[&s](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
    s.pool->done(worker, lane, next);
  }};
}

} // namespace

supervisor::child_spec disk_monitor_child(const environment_ptr& env, const disk_monitor_config& config) {
  return supervisor::child_of("disk_monitor", disk_monitor, env, config);
}

} // namespace troupe::actors::capacity
