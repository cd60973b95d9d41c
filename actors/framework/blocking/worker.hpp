#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "policies/api/json.hpp"
#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors::runtime {

/// Runs in the owner, after the work.
struct continuation {
  std::function<void()> call;
};
/// Runs on a worker's thread and may block; gives what to do then in the owner. Traces count it as disk time, unless
/// it calls `tracing::set_work`.
struct work {
  std::function<std::function<void()>()> call;
};

using done_atom = caf::atom_constant<caf::atom("done")>;

/// Threads for blocking work, with lanes: jobs of one lane run one after another in the order of their submission, jobs
/// of different lanes at the same time, as many as there are workers. Owned by one actor, which forwards
/// (done_atom, worker, lane, continuation) to `done`. A lane costs nothing while it is empty.
class worker_pool {
public:
  /// Called in the owner when the job's turn comes, to see the state as it is then; empty work: nothing to do.
  using job = std::function<std::function<std::function<void()>()>()>;

  worker_pool(caf::local_actor* owner, const environment& env, std::uint32_t size);
  /// Starts workers only when they are needed. For work that can hang, so that it holds up only its own lane.
  worker_pool(caf::local_actor* owner, environment_ptr env, std::size_t limit = on_demand_max);
  static constexpr std::size_t on_demand_max = 256;
  /// Lets the pool exceed its limit while jobs hang. `schedule` must call `check_progress` after about a second.
  void grow_when_stalled(std::function<void()> schedule) { schedule_check_ = std::move(schedule); }
  /// Doubles the number of running jobs if lanes are waiting and no job has finished since the check was scheduled.
  void check_progress();

  enum class priority : std::uint8_t { normal, low };
  /// While other lanes are waiting, jobs of low priority get one turn in `low_priority_interval`. The priority applies
  /// only if the lane is empty.
  void submit(const std::string& lane, job j, priority level = priority::normal);
  static constexpr std::size_t low_priority_interval = 16;
  void done(std::uint32_t worker, const std::string& lane, const continuation& then);
  /// Jobs that wait for a worker or for their lane.
  [[nodiscard]] std::size_t waiting() const;
  /// The running and waiting jobs of one lane.
  [[nodiscard]] std::size_t jobs_in(const std::string& lane) const;
  /// For the owner's state: which lanes are at work, and what waits in them.
  [[nodiscard]] api::json::object describe() const;
  /// Lets the workers end when they have done what they do.
  void stop();

private:
  struct line {
    std::deque<std::pair<job, tracing::context>> jobs;
    bool busy = false;
  };
  void pump();
  std::string take_next_lane();
  [[nodiscard]] bool has_ready_lane() const { return !ready_.empty() || !ready_low_.empty(); }
  bool has_free_worker();
  [[nodiscard]] std::size_t running() const { return workers_.size() - idle_.size(); }
  std::function<caf::actor()> spawn_; ///< Null if the size is fixed.
  std::function<void()> schedule_check_;
  std::size_t usual_limit_, limit_ = usual_limit_; ///< Of running jobs
  bool is_check_scheduled_ = false, has_progressed_ = false;
  std::vector<caf::actor> workers_;
  std::vector<std::uint32_t> idle_;
  std::map<std::string, line> lanes_;
  std::deque<std::string> ready_, ready_low_; ///< Lanes with a job that could start, by priority
  std::size_t turns_since_low_ = 0;
};

} // namespace troupe::actors::runtime

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::runtime::continuation)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::runtime::work)
