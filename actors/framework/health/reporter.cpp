#include "actors/framework/health/reporter.hpp"
#include "actors/framework/base/system_state.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "policies/framework/health/problem_origin.hpp"
#include "policies/framework/health/problem_table.hpp"
#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/local_actor.hpp>
#include <mutex>
#include <spdlog/spdlog.h>
#include <unordered_map>

namespace troupe::actors::health {

namespace {

constexpr metrics::family problems_metric{"troupe_health_problems", "gauge", "Ongoing health problems."};
constexpr metrics::family incidents_metric{"troupe_health_incidents_total", "counter", "Reported health incidents."};

/// The problems of one actor system. It is shared state and not an actor, so that it works when actors fail or hang.
struct board {
  void add_to_metric(const metrics::family& metric, const std::string& reason, std::int64_t amount) {
    auto& cell = cells[{metric.name, reason}];
    if (!cell) cell = metrics::instruments::instance().count(metric, {{"reason", reason}});
    *cell += amount;
  }

  caf::actor_clock* clock = nullptr; ///< Null after the system has stopped.
  problem_table table;
  std::unordered_map<caf::actor_id, std::shared_ptr<reporter::source>> sources;
  std::map<std::pair<std::string_view, std::string>, std::shared_ptr<metrics::cell>> cells;
};

std::recursive_mutex boards_mutex;

std::shared_ptr<board> board_of(caf::actor_system& system) { return system_state<board>(system, boards_mutex); }

void log_problem(std::string_view event, std::string_view actor, const problem_text& found) {
  spdlog::log(found.warning ? spdlog::level::warn : spdlog::level::err,
              "health: {} reason={} subject={:?} actor={} cause={:?} fix={:?}", event, found.reason, found.subject,
              actor, cause_for_log(found), found.fix);
}

} // namespace

struct reporter::source {
  void clear(std::optional<std::string_view> reason, std::optional<std::string_view> subject) {
    if (!has_raised) return;
    const std::scoped_lock lock(boards_mutex);
    for (const auto& each : home->table.clear(actor.id, reason, subject)) {
      spdlog::info("health: {} reason={} subject={:?}", stopped ? "actor_stopped" : "cleared", each.reason,
                   each.subject);
      home->add_to_metric(problems_metric, each.reason, -1);
    }
    has_raised = home->table.has_raised(actor.id);
  }

  std::shared_ptr<board> home;
  problem_table::owner actor;
  std::atomic<bool> has_raised = false;
  bool stopped = false;
};

reporter::reporter(caf::local_actor& self) {
  const std::scoped_lock lock(boards_mutex);
  const auto home = board_of(self.home_system());
  const auto [known, is_new] = home->sources.try_emplace(self.id());
  if (is_new) known->second = std::make_shared<source>();
  source_ = known->second;
  if (!is_new) return;
  source_->home = home;
  source_->actor = {self.id(), self.name()};
  self.attach_functor([own = source_] {
    const std::scoped_lock exit_lock(boards_mutex);
    own->stopped = true;
    own->clear({}, {});
    own->home->sources.erase(own->actor.id);
  });
}

void reporter::raise(const problem_kind& kind, std::string_view subject, std::string_view cause,
                     std::optional<seconds> grace) const {
  raise(problem(kind, subject, cause), grace);
}

void reporter::set(const problem_kind& kind, std::string_view subject, std::string_view cause) const {
  cause.empty() ? clear(kind, subject) : raise(kind, subject, cause);
}

void reporter::record(const problem_kind& kind, std::string_view subject, std::string_view cause) const {
  record(problem(kind, subject, cause));
}

void reporter::raise(problem found, std::optional<seconds> grace) const {
  if (!source_) return log_problem("problem", "none", found);
  const std::scoped_lock lock(boards_mutex);
  auto& home = *source_->home;
  if (source_->stopped || !home.clock) return log_problem("problem", source_->actor.name, found);
  source_->has_raised = true;
  const auto period = grace.value_or(found.kind.grace);
  const auto listed = home.table.raise(source_->actor, std::move(found), period, home.clock->now());
  if (!listed) return;
  log_problem("problem", source_->actor.name, *listed);
  if (listed->subject != problem_table::overflow_subject) home.add_to_metric(problems_metric, listed->reason, 1);
}

void reporter::record(problem found) const {
  const std::scoped_lock lock(boards_mutex);
  if (!source_ || !source_->home->clock) return log_problem("incident", "none", found);
  auto& home = *source_->home;
  home.add_to_metric(incidents_metric, found.reason, 1);
  if (const auto listed = home.table.record(source_->actor, std::move(found), home.clock->now()))
    log_problem("incident", source_->actor.name, *listed);
}

void reporter::clear(const problem_kind& kind, std::string_view subject) const {
  if (source_) source_->clear(kind.reason, subject);
}

void reporter::clear_all(const problem_kind& kind) const {
  if (source_) source_->clear(kind.reason, {});
}

std::vector<listed_problem> problems_of(caf::actor_system& system) {
  const std::scoped_lock lock(boards_mutex);
  return board_of(system)->table.list(system.clock().now());
}

} // namespace troupe::actors::health
