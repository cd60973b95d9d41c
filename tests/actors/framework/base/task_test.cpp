#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/task.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

struct doubler_state {
  static inline const char* name = "doubler";
  std::vector<response_promise<int>> unanswered;
};

/// Doubles positive numbers, rejects negative ones and never responds to 0. The atoms make it throw.
caf::behavior doubler(stateful<doubler_state>* self) {
  return {[self](int x) -> caf::result<int> {
            if (x < 0) return make_error(errc::invalid_argument);
            if (x == 0) return self->state.unanswered.emplace_back(self->make_promise<int>());
            return 2 * x;
          },
          [](int x, const std::string& text) { return caf::make_message(2 * x, text + text); },
          [](stop_atom) { throw std::runtime_error("without a promise"); },
          [self](start_atom) {
            const auto promise = self->make_promise<int>();
            throw std::runtime_error("with a promise");
          }};
}

struct task_runner_state {
  static inline const char* name = "task_runner";
};
using task_runner = stateful<task_runner_state>*;

class tasks : public testing::Test {
protected:
  ~tasks() override {
    caf::anon_send_exit(runner_, caf::exit_reason::kill);
    caf::anon_send_exit(doubler_, caf::exit_reason::kill);
    deliver_all();
    scheduler_.clock().cancel_all();
  }

  void deliver_all() {
    while (scheduler_.try_run_once()) {
    }
  }

  /// Starts the task that `make` returns in a new actor.
  void start(const std::function<task<>()>& make) {
    runner_ = system_.spawn([this, make](task_runner self) -> caf::behavior {
      self_ = self;
      start_task(make());
      return {[this](int x) { return self_->respond_with(twice(x)); }};
    });
    runner_->attach_functor([this](const caf::error& reason) { exit_reason_ = reason; });
    deliver_all();
  }

  response_of<int> ask(const caf::message& message) { return self_->request(doubler_, timeout, message).as<int>(); }

  task<int> twice(int x) { co_return co_await ask(make_envelope(x)); }

  task<> add_doubles(std::vector<int> numbers) {
    for (const int x : numbers) {
      const int doubled = co_await twice(x);
      sum_ += doubled;
    }
  }

  task<> record_failure(task<> work) {
    try {
      co_await work;
    } catch (const request_error& error) {
      failure_ = error.cause();
    } catch (const task_cancelled&) {
      cancelled_ = true;
    }
  }

  task<> send(caf::message message) { co_await ask(message); }
  task<> hold_while_waiting(std::shared_ptr<int> held) { *held = co_await twice(0); }
  task<> call(task<> work) { co_await work; }
  task<int> one() { co_return 1; }
  task<> count_without_waiting(int times) {
    for (int i = 0; i < times; ++i) {
      const int step = co_await one();
      sum_ += step;
    }
  }

  task<> add_or_record(std::vector<int> numbers) {
    for (const int x : numbers) {
      const auto doubled = co_await self_->request(runner_, timeout, x).as<int>().or_error();
      if (doubled)
        sum_ += *doubled;
      else
        failure_ = doubled.error();
    }
  }
  task<> double_both(std::string& text) {
    using pair_doubler = caf::typed_actor<caf::replies_to<int, std::string>::with<int, std::string>>;
    const auto [number, repeated] = co_await self_->request(caf::actor_cast<pair_doubler>(doubler_), timeout, 2, text);
    sum_ = number;
    text = repeated;
  }
  task<> add_later(int x) {
    co_await wait_for(self_->core(), std::chrono::seconds(x));
    sum_ += x;
  }
  task<> negate_after(task<> first, task<> second) {
    std::vector<task<>> both;
    both.push_back(std::move(first));
    both.push_back(std::move(second));
    co_await when_all(std::move(both));
    sum_ = -sum_;
  }
  task<> hold_during(std::shared_ptr<int> held, task<> work) {
    co_await work;
    ++*held;
  }
  void advance(int seconds) {
    scheduler_.advance_time(std::chrono::seconds(seconds));
    deliver_all();
  }

  static constexpr std::chrono::seconds timeout{5};
  struct test_config : caf::actor_system_config {
    test_config() { set("scheduler.policy", caf::atom("testing")); }
  } config_;
  caf::actor_system system_{config_};
  caf::scheduler::test_coordinator& scheduler_ = dynamic_cast<caf::scheduler::test_coordinator&>(system_.scheduler());
  caf::actor doubler_ = system_.spawn(doubler);
  caf::actor runner_;
  task_runner self_ = nullptr;
  int sum_ = 0;
  bool cancelled_ = false;
  caf::error failure_;
  caf::error exit_reason_;
};

TEST_F(tasks, nested_tasks_pass_results_up) {
  start([this] { return add_doubles({1, 2, 3}); });
  EXPECT_EQ(sum_, 12);
  EXPECT_FALSE(exit_reason_);
}

TEST_F(tasks, a_failed_request_ends_the_chain_at_the_nearest_catch) {
  start([this] { return record_failure(add_doubles({1, -1, 3})); });
  EXPECT_EQ(sum_, 2);
  EXPECT_EQ(code_of(failure_), errc::invalid_argument);
}

TEST_F(tasks, an_uncaught_failure_stops_the_actor) {
  start([this] { return add_doubles({-1}); });
  EXPECT_EQ(code_of(exit_reason_), errc::unhandled_exception);
}

TEST_F(tasks, a_request_times_out) {
  start([this] { return record_failure(add_doubles({0})); });
  EXPECT_FALSE(failure_);
  scheduler_.advance_time(timeout);
  deliver_all();
  EXPECT_EQ(failure_, caf::sec::request_timeout);
}

TEST_F(tasks, a_cancelled_task_ends_at_its_next_response) {
  start([this] {
    auto work = add_doubles({1, 2, 3});
    work.cancel_if([this] { return sum_ > 0; });
    return record_failure(std::move(work));
  });
  EXPECT_TRUE(cancelled_);
  EXPECT_EQ(sum_, 2);
}

TEST_F(tasks, an_actor_that_stops_destroys_its_waiting_tasks) {
  const auto held = std::make_shared<int>(0);
  start([this, &held] { return call(hold_while_waiting(held)); });
  EXPECT_EQ(held.use_count(), 2);
  caf::anon_send_exit(runner_, caf::exit_reason::kill);
  deliver_all();
  EXPECT_EQ(held.use_count(), 1);
}

TEST_F(tasks, a_task_responds_with_its_result_or_its_error) {
  start([this] { return add_or_record({1, -1, 3}); });
  EXPECT_EQ(sum_, 8);
  EXPECT_EQ(code_of(failure_), errc::invalid_argument);
}

TEST_F(tasks, a_response_with_several_values_is_a_tuple) {
  std::string text(40, 'a');
  start([&] { return double_both(text); });
  EXPECT_EQ(sum_, 4);
  EXPECT_EQ(text, std::string(80, 'a'));
}

TEST_F(tasks, concurrent_tasks_take_as_long_as_the_slowest) {
  start([this] { return negate_after(add_later(3), add_later(2)); });
  advance(2);
  EXPECT_EQ(sum_, 2);
  advance(1);
  EXPECT_EQ(sum_, -5);
}

TEST_F(tasks, concurrent_tasks_need_not_wait) {
  start([this] { return negate_after(count_without_waiting(2), when_all({})); });
  EXPECT_EQ(sum_, -2);
}

TEST_F(tasks, a_failure_is_thrown_after_the_concurrent_tasks_have_ended) {
  start([this] { return negate_after(add_doubles({-1}), add_later(1)); });
  EXPECT_FALSE(exit_reason_);
  advance(1);
  EXPECT_EQ(sum_, 1);
  EXPECT_EQ(code_of(exit_reason_), errc::unhandled_exception);
}

TEST_F(tasks, concurrent_tasks_are_cancelled_with_their_caller) {
  start([this] {
    auto work = negate_after(add_doubles({1}), add_later(1));
    work.cancel_if([this] { return sum_ > 0; });
    return record_failure(std::move(work));
  });
  advance(1);
  EXPECT_TRUE(cancelled_);
  EXPECT_EQ(sum_, 2);
}

TEST_F(tasks, an_actor_that_stops_destroys_concurrent_tasks_and_their_caller) {
  const auto held = std::make_shared<int>(0);
  start([&] { return hold_during(held, negate_after(hold_while_waiting(held), hold_during(held, add_later(1)))); });
  EXPECT_EQ(held.use_count(), 4);
  caf::anon_send_exit(runner_, caf::exit_reason::kill);
  deliver_all();
  EXPECT_EQ(held.use_count(), 1);
}

TEST_F(tasks, tasks_that_never_wait_do_not_grow_the_stack) {
  start([this] { return count_without_waiting(300'000); });
  EXPECT_EQ(sum_, 300'000);
}

TEST_F(tasks, a_request_fails_at_once_if_its_handler_throws) {
  start([this] { return record_failure(send(make_envelope(stop_atom::value))); });
  EXPECT_EQ(code_of(failure_), errc::unhandled_exception);
}

TEST_F(tasks, a_request_fails_at_once_if_its_handler_throws_after_making_a_promise) {
  start([this] { return record_failure(send(make_envelope(start_atom::value))); });
  EXPECT_EQ(code_of(failure_), errc::unhandled_exception);
}

TEST_F(tasks, a_deferred_request_fails_at_once_if_another_handler_throws) {
  start([this] { return record_failure(add_doubles({0})); });
  notify(doubler_, stop_atom::value);
  deliver_all();
  EXPECT_EQ(code_of(failure_), errc::unhandled_exception);
}

} // namespace
} // namespace troupe::actors
