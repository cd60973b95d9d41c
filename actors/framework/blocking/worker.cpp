#include "actors/framework/blocking/worker.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"

namespace troupe::actors::runtime {

namespace {
struct worker_state {
  static inline const char* name = "runtime_worker";
};

/// Does one piece of work at a time and tells its owner. It ends with its owner, because it monitors it.
caf::behavior worker(stateful<worker_state>* self, caf::actor_addr owner) {
  // The library must not monitor an address whose actor is already destroyed.
  auto alive = caf::actor_cast<caf::strong_actor_ptr>(owner);
  if (!alive) {
    self->quit();
    return {};
  }
  self->monitor(alive);
  self->set_down_handler([=](caf::down_msg&) { self->quit(); });
  tell_state(self, [id = owner.id()] { return api::json::object{{"owner", id}}; });
  return {
    [=](run_atom, std::uint32_t index, const std::string& lane, const work& w) {
      tracing::set_work(tracing::category::disk);
      std::function<void()> then;
      try {
        then = w.call();
      } catch (...) {
        tracing::set_failed();
        // Only the owner knows who waits for this job. It restarts, with new workers.
        then = [thrown = std::current_exception()] { std::rethrow_exception(thrown); };
      }
      if (auto to = caf::actor_cast<caf::actor>(owner))
        self->send(to, done_atom::value, index, lane, continuation{std::move(then)});
    },
    [=](stop_atom) { self->quit(); },
  };
}
} // namespace

worker_pool::worker_pool(caf::local_actor* owner, const environment& env, std::uint32_t size) : usual_limit_(size) {
  for (std::uint32_t i = 0; i < size; ++i) {
    workers_.push_back(spawn_blocking(*owner, env, worker, owner->address()));
    idle_.push_back(i);
  }
}

worker_pool::worker_pool(caf::local_actor* owner, environment_ptr env, std::size_t limit)
    : spawn_([owner, env = std::move(env)] { return spawn_blocking(*owner, *env, worker, owner->address()); }),
      usual_limit_(limit) {}

void worker_pool::check_progress() {
  is_check_scheduled_ = false;
  if (!has_progressed_ && has_ready_lane()) limit_ = std::min(2 * limit_, on_demand_max);
  pump();
}

bool worker_pool::has_free_worker() {
  if (running() >= limit_) return false;
  if (!idle_.empty()) return true;
  workers_.push_back(spawn_());
  idle_.push_back(static_cast<std::uint32_t>(workers_.size() - 1));
  return true;
}

std::size_t worker_pool::jobs_in(const std::string& lane) const {
  const auto found = lanes_.find(lane);
  return found == lanes_.end() ? 0 : found->second.jobs.size() + (found->second.busy ? 1 : 0);
}

void worker_pool::submit(const std::string& lane, job j, priority level) {
  auto& l = lanes_[lane];
  l.jobs.emplace_back(std::move(j), tracing::current());
  if (!l.busy && l.jobs.size() == 1) (level == priority::low ? ready_low_ : ready_).push_back(lane);
  pump();
}

std::string worker_pool::take_next_lane() {
  const bool low = !ready_low_.empty() && (ready_.empty() || ++turns_since_low_ >= low_priority_interval);
  if (low) turns_since_low_ = 0;
  auto& queue = low ? ready_low_ : ready_;
  auto lane = std::move(queue.front());
  queue.pop_front();
  return lane;
}

void worker_pool::pump() {
  while (has_ready_lane() && has_free_worker()) {
    auto lane = take_next_lane();
    auto& l = lanes_[lane];
    auto [j, cause] = std::move(l.jobs.front());
    const tracing::scope traced(tracing::rejoin, cause, "job");
    l.jobs.pop_front();
    // Also while the job looks at the state: it may submit more jobs, to its own lane or others.
    l.busy = true;
    auto index = idle_.back();
    idle_.pop_back();
    auto w = j();
    auto& after = lanes_[lane];
    if (!w) {
      idle_.push_back(index);
      after.busy = false;
      if (!after.jobs.empty())
        ready_.push_back(lane);
      else
        lanes_.erase(lane);
      continue;
    }
    if (!workers_[index]) workers_[index] = spawn_();
    actors::notify(workers_[index], run_atom::value, index, lane, work{std::move(w)});
  }
  if (!has_ready_lane() || !schedule_check_ || std::exchange(is_check_scheduled_, true)) return;
  has_progressed_ = false;
  schedule_check_();
}

void worker_pool::done(std::uint32_t worker, const std::string& lane, const continuation& next) {
  idle_.push_back(worker);
  has_progressed_ = true;
  // The jobs may only have been slow, and then more of them at once would overload the host.
  if (limit_ > usual_limit_ && running() + 1 >= limit_) --limit_;
  limit_ = std::min(limit_, running() + usual_limit_);
  // Before the lane goes on: its next job must see what this one has changed.
  if (next.call) next.call();
  auto& l = lanes_[lane];
  l.busy = false;
  if (!l.jobs.empty())
    ready_.push_back(lane);
  else
    lanes_.erase(lane);
  pump();
  if (!spawn_ || !lanes_.empty()) return;
  // After a burst, only the most recently used workers keep their threads.
  constexpr std::size_t kept = 2;
  for (std::size_t i = 0; i + kept < idle_.size(); ++i)
    if (const auto surplus = std::exchange(workers_[idle_[i]], nullptr)) actors::notify(surplus, stop_atom::value);
}

std::size_t worker_pool::waiting() const {
  std::size_t out = 0;
  for (auto& [lane, l] : lanes_) out += l.jobs.size();
  return out;
}

api::json::object worker_pool::describe() const {
  return {{"workers", workers_.size()},
          {"idle", idle_.size()},
          {"lanes", listed(lanes_, [](auto& each) {
             auto& l = each.second;
             return api::json::object{{"name", each.first}, {"busy", l.busy}, {"waiting", l.jobs.size()}};
           })}};
}

void worker_pool::stop() {
  for (auto& w : workers_)
    if (w) actors::notify(w, stop_atom::value);
}

} // namespace troupe::actors::runtime
