#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/timers.hpp"
#include "actors/framework/base/trace.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

struct timer_owner_state {
  static inline const char* name = "timer_owner";
};

class scheduled_calls : public testing::Test {
protected:
  scheduled_calls() {
    owner_ = system_.spawn([this](stateful<timer_owner_state>* self) -> caf::behavior {
      self_ = self;
      timer_ = std::make_unique<actor_timer>(self->core(), "timer", record("t"));
      return {[this](int) { action_(); }, [this](const std::string& text) { calls_ += text; }};
    });
    deliver_all();
  }
  ~scheduled_calls() override {
    caf::anon_send_exit(owner_, caf::exit_reason::kill);
    deliver_all();
    scheduler_.clock().cancel_all();
  }

  void deliver_all() {
    while (scheduler_.try_run_once()) {
    }
  }
  void in_actor(std::function<void()> action) {
    action_ = std::move(action);
    actors::notify(owner_, 0);
    deliver_all();
  }
  /// Returns the calls that were recorded since the previous `advance`.
  std::string advance(caf::timespan time) {
    scheduler_.clock().advance_time(time);
    deliver_all();
    return std::exchange(calls_, {});
  }
  std::function<void()> record(const char* text) {
    return [this, text] { calls_ += text; };
  }

  struct config : caf::actor_system_config {
    config() { set("scheduler.policy", caf::atom("testing")); }
  } config_;
  caf::actor_system system_{config_};
  caf::scheduler::test_coordinator& scheduler_ = dynamic_cast<caf::scheduler::test_coordinator&>(system_.scheduler());
  caf::actor owner_;
  stateful<timer_owner_state>* self_ = nullptr;
  std::unique_ptr<actor_timer> timer_;
  std::function<void()> action_;
  std::string calls_;
};

TEST_F(scheduled_calls, defer_keeps_the_mailbox_order) {
  in_actor([this] {
    self_->send(owner_, std::string("b"));
    self_->defer("call", record("c"));
    self_->send(owner_, std::string("d"));
    calls_ += "a";
  });
  EXPECT_EQ(calls_, "abcd");
}

TEST_F(scheduled_calls, after_runs_once_in_the_order_of_deadlines) {
  in_actor([this] {
    self_->after("call", 3s, record("b"));
    self_->after("call", 3s, record("c"));
    self_->after("call", 2s, record("a"));
  });
  EXPECT_EQ(advance(1s), "");
  EXPECT_EQ(advance(2s), "abc");
  EXPECT_EQ(advance(9s), "");
}

TEST_F(scheduled_calls, restart_replaces_a_pending_call_and_start_keeps_it) {
  in_actor([this] {
    timer_->start(1s);
    timer_->restart(3s);
    timer_->start(2s);
  });
  EXPECT_EQ(advance(2s), "");
  EXPECT_TRUE(timer_->is_pending());
  EXPECT_EQ(advance(1s), "t");
  EXPECT_FALSE(timer_->is_pending());
}

TEST_F(scheduled_calls, cancel_stops_a_call_that_is_already_in_the_mailbox) {
  in_actor([this] {
    self_->after("cancel", 1s, [this] { timer_->cancel(); });
    timer_->start(2s);
  });
  EXPECT_EQ(advance(2s), "");
  in_actor([this] { timer_->start(1s); });
  EXPECT_EQ(advance(1s), "t");
}

TEST_F(scheduled_calls, destroying_a_timer_cancels_it) {
  in_actor([this] { timer_->start(1s); });
  in_actor([this] { timer_ = nullptr; });
  EXPECT_EQ(advance(1s), "");
}

TEST_F(scheduled_calls, a_callback_can_destroy_its_timer) {
  in_actor([this] {
    timer_ = std::make_unique<actor_timer>(self_->core(), "timer", [this] {
      EXPECT_FALSE(timer_->is_pending());
      timer_ = nullptr;
      calls_ += "t";
    });
    timer_->start(1s);
  });
  EXPECT_EQ(advance(1s), "t");
}

TEST_F(scheduled_calls, an_exit_releases_pending_calls) {
  const auto held = std::make_shared<char>('a');
  in_actor([&] {
    self_->after("call", 1s, [this, held] { calls_ += *held; });
    self_->defer("call", record("b"));
    self_->quit();
  });
  EXPECT_EQ(held.use_count(), 1);
  EXPECT_EQ(advance(1s), "");
}

TEST_F(scheduled_calls, calls_wait_while_the_actor_awaits_a_response) {
  in_actor([this] {
    // The actor cannot handle its own request while it waits, so the request times out.
    self_->request(owner_, 5s, std::string()).await([] {}, [this](caf::error&) { calls_ += "a"; });
    self_->defer("call", record("b"));
    self_->after("call", 1s, record("c"));
    timer_->start(2s);
  });
  EXPECT_EQ(advance(2s), "");
  EXPECT_EQ(advance(9s), "abct");
}

TEST_F(scheduled_calls, a_trace_shows_the_names) {
  const auto trace = begin_trace(system_, {}, trace_rate_max);
  if (!trace) FAIL() << "too many traces";
  in_actor([this] {
    self_->defer("flush", record("a"));
    self_->after("renew_tokens", 1s, record("b"));
    timer_->start(2s);
  });
  EXPECT_EQ(advance(2s), "abt");
  std::vector<std::string> types;
  for (const auto& message : take_trace(*trace).messages)
    if (message.sender == owner_.id()) types.push_back(message.type);
  end_trace(*trace);
  EXPECT_THAT(types, testing::ElementsAre("flush", "renew_tokens", "timer"));
}

} // namespace
} // namespace troupe::actors
