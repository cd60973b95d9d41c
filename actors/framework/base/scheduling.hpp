#pragma once
#include "actors/framework/base/gradual_start.hpp"
#include "actors/framework/base/successor.hpp"
#include "policies/framework/stall_detector.hpp"
#include <atomic>
#include <caf/actor_system_config.hpp>
#include <caf/policy/unprofiled.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/scheduler/coordinator.hpp>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace troupe::actors {

/// How the workers of a process share their actors: one queue for all, as with CAF's policy "sharing", but no other
/// worker is woken for whom an actor wakes with its last message: the same one goes on with it, after those who wait
/// already. To wake a worker costs more than most messages do.
///
/// Who blocks its worker in a handler holds up whom it has woken in the same one.
class handover final : public caf::policy::unprofiled {
public:
  /// An actor with more messages gives up its worker after `rounds_per_turn` rounds or after `turn_length`.
  static constexpr std::size_t messages_per_round = 3, rounds_per_turn = 100;
  static constexpr std::chrono::milliseconds turn_length{10};

  static constexpr std::size_t few_jobs = 64, turns_between_starts = 64;
  /// An actor that has more messages left at the end of its turn is overloaded.
  static constexpr std::size_t mailbox_max = 256;

  struct coordinator_data {
    explicit coordinator_data(caf::scheduler::abstract_coordinator*) {}
    std::mutex mutex;
    std::condition_variable filled;
    std::deque<caf::resumable*> jobs;      ///< guarded by `mutex`, like the following
    std::deque<caf::resumable*> unstarted; ///< See `start_gradually`.
    std::size_t turns = 0;
    std::size_t congested_until = 0; ///< The turn until which an actor counts as overloaded.

    void push(caf::resumable* job) { (starts_gradually(job) ? unstarted : jobs).push_back(job); }
    /// Moves one actor from `unstarted` if the worker would be idle, or if few others wait and none is overloaded. It
    /// also does so now and then, so that none starves.
    void admit() {
      ++turns;
      const bool has_room = jobs.empty() || (jobs.size() < few_jobs && turns >= congested_until);
      if (unstarted.empty() || (!has_room && turns % turns_between_starts != 0)) return;
      jobs.push_back(unstarted.front());
      unstarted.pop_front();
    }
  };
  struct worker_data {
    explicit worker_data(caf::scheduler::abstract_coordinator*) {}
    caf::resumable* running = nullptr;
    caf::resumable* unfinished = nullptr; ///< Its turn continues with another round.
    std::size_t rounds = 0;
    std::chrono::steady_clock::time_point turn_start;
    policies::worker_activity activity; ///< Other threads read it, so each access is atomic.
  };

  template <class Coordinator> void central_enqueue(Coordinator* all, caf::resumable* job) {
    auto& shared = all->data();
    {
      std::lock_guard guard(shared.mutex);
      shared.push(job);
    }
    shared.filled.notify_one();
  }
  template <class Worker> void external_enqueue(Worker* to, caf::resumable* job) { central_enqueue(to->parent(), job); }
  template <class Worker> void resume_job_later(Worker* w, caf::resumable* job) {
    auto& turn = w->data();
    const bool is_over =
        ++turn.rounds == rounds_per_turn || std::chrono::steady_clock::now() - turn.turn_start >= turn_length;
    if (!is_over) {
      turn.unfinished = job;
      return;
    }
    if (is_overloaded(job)) {
      auto& shared = w->parent()->data();
      const std::lock_guard guard(shared.mutex);
      shared.congested_until = shared.turns + shared.jobs.size() + few_jobs;
    }
    central_enqueue(w->parent(), job);
  }

  template <class Worker> void internal_enqueue(Worker* w, caf::resumable* job) {
    if (successor || has_mail(w->data().running) || starts_gradually(job)) return central_enqueue(w->parent(), job);
    successor = job;
  }

  template <class Worker> caf::resumable* dequeue(Worker* w) {
    auto& turn = w->data();
    if (turn.unfinished) return std::exchange(turn.unfinished, nullptr);
    auto* job = next_job(w->parent()->data());
    turn.rounds = 0;
    turn.turn_start = std::chrono::steady_clock::now();
    return job;
  }
  template <class Worker> void before_resume(Worker* w, caf::resumable* job) {
    auto& turn = w->data();
    turn.running = job;
    const bool is_actor = job->subtype() == caf::resumable::scheduled_actor;
    const auto actor = is_actor ? static_cast<caf::scheduled_actor*>(job)->id() : caf::actor_id{0};
    const std::atomic_ref jobs(turn.activity.jobs);
    jobs.store(jobs.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    std::atomic_ref(turn.activity.actor).store(actor, std::memory_order_relaxed);
  }
  template <class Worker> void after_resume(Worker* w, caf::resumable*) {
    w->data().running = nullptr;
    std::atomic_ref(w->data().activity.actor).store(0, std::memory_order_relaxed);
  }

  template <class Worker> void before_shutdown(Worker* w) {
    if (auto* left = std::exchange(successor, nullptr)) central_enqueue(w->parent(), left);
  }
  template <class Worker, class Visit> void foreach_resumable(Worker*, Visit) {}
  template <class Coordinator, class Visit> void foreach_central_resumable(Coordinator* all, Visit visit) {
    std::deque<caf::resumable*> left;
    {
      std::lock_guard guard(all->data().mutex);
      left.swap(all->data().jobs);
      for (auto* job : std::exchange(all->data().unstarted, {})) left.push_back(job);
    }
    for (auto* job : left) visit(job);
  }

private:
  static caf::resumable* next_job(coordinator_data& shared) {
    std::unique_lock lock(shared.mutex);
    shared.admit();
    if (successor) {
      if (shared.jobs.empty()) return std::exchange(successor, nullptr);
      shared.jobs.push_back(std::exchange(successor, nullptr)); // In the place of the one that is taken.
    }
    shared.filled.wait(lock, [&] { return !shared.jobs.empty() || !shared.unstarted.empty(); });
    if (shared.jobs.empty()) shared.admit();
    auto* job = shared.jobs.front();
    shared.jobs.pop_front();
    return job;
  }
  static bool starts_gradually(caf::resumable* job) {
    if (job->subtype() != caf::resumable::scheduled_actor) return false;
    const auto& actor = *static_cast<caf::scheduled_actor*>(job);
    return actor.getf(gradual_start_flag) && !actor.getf(caf::abstract_actor::is_initialized_flag);
  }
  static bool is_overloaded(caf::resumable* job) {
    return job->subtype() == caf::resumable::scheduled_actor &&
           static_cast<caf::scheduled_actor*>(job)->mailbox().size() > mailbox_max;
  }
  /// It goes on with that, and would keep waiting whom it wakes.
  static bool has_mail(caf::resumable* job) {
    return job && job->subtype() == caf::resumable::scheduled_actor &&
           !static_cast<caf::scheduled_actor*>(job)->mailbox().empty();
  }
};

/// The scheduler's clock. CAF's clock wakes its thread whenever a timer is set or canceled. This one wakes it only for
/// a new earliest timer. It never delays a timer. `coordinator::clock` requires this base class.
class coalescing_clock final : public caf::detail::thread_safe_actor_clock {
public:
  void start(caf::actor_system& system);
  void stop();
  [[nodiscard]] bool is_coalescing();

  void set_ordinary_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type, std::uint64_t id) override;
  void set_multi_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type, std::uint64_t id) override;
  void set_request_timeout(time_point due, caf::abstract_actor* self, caf::message_id id) override;
  void schedule_message(time_point due, caf::strong_actor_ptr to, caf::mailbox_element_ptr mail) override;
  void schedule_message(time_point due, caf::group to, caf::strong_actor_ptr from, caf::message body) override;
  void cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) override;
  void cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) override;
  void cancel_timeouts(caf::abstract_actor* self) override;
  void cancel_all() override;

private:
  /// A process with more timers is never idle, and firing them together would delay its requests.
  static constexpr std::size_t coalesced_max = 4'096;

  template <class Insert> void add(time_point due, Insert insert);
  /// Returns false after `stop`.
  bool await_due();
  /// Returns null if no timer is due.
  unique_delayed_event_ptr take_due();
  void fire_batch();

  std::mutex mutex_;
  std::condition_variable changed_;
  time_point sleeps_until_ = time_point::min(); ///< The minimum while the thread is awake
  bool is_stopped_ = false;
  std::thread thread_;
};

/// Runs each blocking actor that has messages on a separate thread. Only the pool's threads start new ones, because a
/// thread inherits the namespaces, root directory and signal mask of its creator. So one thread is always spare.
class blocking_pool final : public caf::execution_unit {
public:
  using execution_unit::execution_unit;

  void start();
  /// The actor system waits for the threads, which finish the queued work first.
  void stop();
  void exec_later(caf::resumable* job) override;

private:
  using sleeper = std::shared_ptr<std::condition_variable>;
  /// This is longer than the period of most periodic work.
  static constexpr std::chrono::seconds idle_timeout{20};

  void add_thread();
  void run_thread();
  /// Returns null if the thread must exit.
  caf::resumable* await_job(const sleeper& self);
  void unlock_and_wake(std::unique_lock<std::mutex>& lock) {
    if (jobs_.empty() || is_waking_ || sleepers_.empty()) return lock.unlock();
    const auto next = std::move(sleepers_.back());
    sleepers_.pop_back();
    is_waking_ = true;
    lock.unlock();
    next->notify_one();
  }

  std::mutex mutex_;
  std::deque<caf::resumable*> jobs_;
  std::vector<sleeper> sleepers_; ///< The last one wakes first, so that surplus threads time out.
  bool is_waking_ = false;        ///< A thread is about to check `jobs_`, and wakes the next one if necessary.
  bool is_stopped_ = false;
};

} // namespace troupe::actors

/// Replaces CAF's loop, which names each actor in CAF's unused log. That takes a `dynamic_cast` and locks in each turn.
template <> inline void caf::scheduler::worker<troupe::actors::handover>::run() {
  for (auto outcome = resumable::done; outcome != resumable::shutdown_execution_unit;) {
    auto* const job = policy_.dequeue(this);
    logger::set_current_actor_system(nullptr); // Spawning an actor sets it again.
    policy_.before_resume(this, job);
    outcome = job->resume(this, max_throughput_);
    policy_.after_resume(this, job);
    if (outcome == resumable::resume_later)
      policy_.resume_job_later(this, job);
    else if (outcome != resumable::shutdown_execution_unit)
      intrusive_ptr_release(job);
  }
  policy_.before_shutdown(this);
}

namespace troupe::actors {

/// Gives its workers one round at a time. The setting for that would also slow down CAF's network brokers.
class handover_scheduler final : public caf::scheduler::coordinator<handover> {
public:
  using coordinator::coordinator;

  static caf::actor_system::module* make(caf::actor_system& system, caf::detail::type_list<>) {
    return std::make_unique<handover_scheduler>(system).release();
  }
  void init(caf::actor_system_config& config) override {
    coordinator::init(config);
    max_throughput_ = handover::messages_per_round;
  }
  /// Takes no lock, so it also works during a deadlock.
  [[nodiscard]] std::vector<policies::worker_activity> activity() {
    std::vector<policies::worker_activity> out(num_workers());
    for (std::size_t i = 0; i < out.size(); ++i) {
      auto& each = worker_by_id(i)->data().activity;
      out[i] = {std::atomic_ref(each.jobs).load(), std::atomic_ref(each.actor).load()};
    }
    return out;
  }
  [[nodiscard]] blocking_pool& blocking() { return blocking_; }
  void enqueue(caf::resumable* job) override;

private:
  void start() override {
    blocking_.start();
    timers_.start(system());
    coordinator::start();
    coordinator::clock().cancel_dispatch_loop(); // This ends the thread of the unused clock.
  }
  void stop() override {
    coordinator::stop();
    timers_.stop();
    blocking_.stop();
  }
  coalescing_clock& clock() noexcept override { return timers_; }

  coalescing_clock timers_;
  blocking_pool blocking_{&system()};
};

inline void use_handover_scheduler(caf::actor_system_config& config, std::size_t threads) {
  config.load<handover_scheduler>();
  config.set("scheduler.max-threads", threads);
  config.set("scheduler.max-throughput", handover::messages_per_round * handover::rounds_per_turn);
}

} // namespace troupe::actors
