#include "actors/framework/base/completion.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/stamp.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/blocking/worker.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

struct traced_actor_state {
  static inline const char* name = "traced_actor";
};

class causal_tracing : public testing::Test {
protected:
  causal_tracing() {
    actor_ = system_.spawn([this](stateful<traced_actor_state>* self) -> caf::behavior {
      self_ = self;
      return {[this](int) { action_(); },
              [this](double) { sender_ = stamp_of(*self_->current_mailbox_element())->sender; },
              [this](const std::string&) -> caf::result<int> {
                promises_.push_back(self_->make_promise<int>());
                return promises_.back();
              },
              [this](runtime::done_atom, std::uint32_t index, const std::string& lane,
                     const runtime::continuation& then) { pool_->done(index, lane, then); }};
    });
    advance(1s);
  }
  ~causal_tracing() override {
    caf::anon_send_exit(actor_, caf::exit_reason::kill);
    advance(0s);
    scheduler_.clock().cancel_all();
  }

  void advance(caf::timespan time) {
    scheduler_.clock().advance_time(time);
    while (scheduler_.try_run_once()) {
    }
  }
  /// Trace 0 means untraced.
  void in_trace(std::uint64_t trace, std::function<void()> action) {
    action_ = std::move(action);
    const tracing::scope root(system_, spans_->begin({0, trace}, tracing::trace_kind::requested, 100s), "root");
    actors::notify(actor_, 0);
    advance(0s);
  }
  void record() { seen_.push_back(tracing::current().trace.low); }
  void send_question() {
    self_->request(actor_, 5s, std::string()).then([this](int) { record(); }, [this](caf::error&) { record(); });
  }
  void tick() {
    record();
    self_->after("tick", 1s, [this] { tick(); });
  }
  task<> await_wakeup() {
    completion<> woken;
    wake_ = woken.callback();
    co_await woken;
    record();
    co_await wait_for(self_->core(), 1s);
    record();
  }
  tracing::span last_span() const { return spans_->read({0, 1}).spans.back(); }
  tracing::context remote(std::uint64_t trace) const { return {{0, trace}, 7, 1, spans_->now_ns()}; }

  struct config : caf::actor_system_config {
    config() { set("scheduler.policy", caf::atom("testing")); }
  } config_;
  caf::actor_system system_{config_};
  caf::scheduler::test_coordinator& scheduler_ = dynamic_cast<caf::scheduler::test_coordinator&>(system_.scheduler());
  std::shared_ptr<tracing::span_buffer> spans_ = tracing::span_buffer::of(system_);
  caf::actor actor_;
  stateful<traced_actor_state>* self_ = nullptr;
  std::function<void()> action_, wake_;
  std::vector<response_promise<int>> promises_;
  std::unique_ptr<runtime::worker_pool> pool_;
  std::vector<std::uint64_t> seen_;
  tracing::sender_info sender_;
};

TEST_F(causal_tracing, each_response_of_a_batch_runs_in_the_trace_of_its_request) {
  for (const auto trace : {1U, 0U, 2U})
    in_trace(trace, [this] { send_question(); });
  in_trace(2, [this] {
    for (const auto& promise : promises_)
      promise.deliver(1);
  });
  EXPECT_THAT(seen_, testing::ElementsAre(1U, 0U, 2U));
}

TEST_F(causal_tracing, a_batch_returns_to_the_branch_that_waited) {
  in_trace(1, [this] {
    const auto root = tracing::current();
    tracing::resume(root, "schedule pod");
    const auto waiting = tracing::current();
    tracing::resume(root, "batch");
    EXPECT_EQ(tracing::latest(root).span, tracing::current().span);
    EXPECT_EQ(tracing::latest(waiting).span, waiting.span);
    {
      const tracing::scope response(tracing::rejoin, waiting, "respond");
    }
    EXPECT_EQ(last_span().parent, waiting.span);
    tracing::resume(root, "shared pull", tracing::category::outside);
    tracing::resume(tracing::current(), "pulled");
    EXPECT_EQ(tracing::latest(waiting).span, tracing::current().span);
  });
}

TEST_F(causal_tracing, a_timeout_stays_in_the_trace) {
  in_trace(1, [this] { send_question(); });
  advance(5s);
  EXPECT_THAT(seen_, testing::ElementsAre(1U));
}

TEST_F(causal_tracing, a_task_keeps_its_trace_when_another_trace_wakes_it) {
  in_trace(1, [this] { start_task(await_wakeup()); });
  in_trace(2, [this] {
    wake_();
    record();
  });
  advance(1s);
  EXPECT_THAT(seen_, testing::ElementsAre(1U, 2U, 1U));
  EXPECT_EQ(last_span().wait, tracing::category::timer);
  EXPECT_EQ(last_span().queued_ns - last_span().caused_ns, 1'000'000'000);
}

TEST_F(causal_tracing, a_periodic_timer_leaves_the_trace) {
  in_trace(1, [this] { tick(); });
  for (int i = 0; i < 6; ++i)
    advance(1s);
  EXPECT_THAT(seen_, testing::ElementsAre(1U, 1U, 1U, 1U, 1U, 0U, 0U));
  EXPECT_THAT(last_span().detail, testing::HasSubstr("not traced further"));
}

TEST_F(causal_tracing, a_pause_is_time_in_the_mailbox) {
  ASSERT_TRUE(actors::pause(actor_, 2s));
  in_trace(1, [] {});
  advance(2s);
  EXPECT_EQ(last_span().start_ns - last_span().queued_ns, 2'000'000'000);
  EXPECT_EQ(self_->core().stats().received.load(), self_->core().stats().handled.load());
}

TEST_F(causal_tracing, a_child_inherits_the_trace_and_is_a_named_sender_after_its_exit) {
  caf::actor_id child = 0;
  in_trace(1, [&] {
    self_->spawn([&](stateful<traced_actor_state>* self) {
      child = self->id();
      record();
      actors::notify(actor_, 1.0);
    });
  });
  EXPECT_THAT(seen_, testing::ElementsAre(1U));
  EXPECT_EQ(sender_.id, child);
  EXPECT_STREQ(sender_.kind, "traced_actor");
}

TEST_F(causal_tracing, a_queued_job_keeps_its_own_trace) {
  const runtime::worker_pool::job job = [this] {
    return [this] {
      record();
      return std::function<void()>();
    };
  };
  in_trace(1, [&] {
    pool_ = std::make_unique<runtime::worker_pool>(self_, environment::simulated(1, system_, {}));
    pool_->submit("lane", job);
    tracing::resume(remote(2), "other");
    pool_->submit("lane", job);
  });
  EXPECT_THAT(seen_, testing::ElementsAre(1U, 2U));
  EXPECT_THAT(spans_->read({0, 2}).spans,
              testing::Contains(testing::Field(&tracing::span::work, tracing::category::disk)));
}

TEST_F(causal_tracing, a_local_cause_wins_and_expires_with_its_trace) {
  spans_->add_cause(5, remote(1));
  in_trace(1, [] { tracing::note_cause(5); });
  spans_->add_cause(5, remote(1));
  EXPECT_EQ(spans_->find_cause(5).arrived_ns, 0);
  spans_->end({0, 1});
  advance(tracing::span_buffer::retention);
  in_trace(0, [] {});
  EXPECT_FALSE(spans_->has_causes());
  EXPECT_EQ(spans_->stats().bytes, 0U);
  EXPECT_EQ(spans_->open(remote(1)), 0U);
}

TEST_F(causal_tracing, a_small_host_has_a_small_buffer) {
  spans_->set_memory_budget(256U << 20);
  const auto cause = spans_->begin({0, 1}, tracing::trace_kind::requested, 10s);
  for (int i = 0; i < 6'000; ++i) {
    const tracing::scope step(system_, cause, "step");
  }
  EXPECT_LE(spans_->stats().bytes, 1U << 20);
}

TEST_F(causal_tracing, a_full_buffer_counts_its_losses_and_prefers_requested_traces) {
  const auto cause = spans_->begin({0, 1}, tracing::trace_kind::sampled, 10s);
  for (int i = 0; i < 3'000; ++i) {
    const tracing::scope step(system_, cause, "step");
  }
  const auto batch = spans_->read({0, 1}, 0, 3'000);
  EXPECT_GT(batch.dropped, 0U);
  EXPECT_EQ(batch.spans.size() + batch.dropped, 3'000U);
  for (std::uint64_t i = 0; i < tracing::span_buffer::max_traces; ++i)
    spans_->begin({1, i}, tracing::trace_kind::sampled, 20s);
  EXPECT_EQ(spans_->stats().dropped_traces, 1U);
  EXPECT_NE(spans_->open(remote(2)), 0U);
  EXPECT_EQ(spans_->read({0, 1}).dropped, 3'000U);
}

} // namespace
} // namespace troupe::actors
