#include "net/http/loop.hpp"
#include "tests/net/http/loopback.hpp"
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <thread>

namespace troupe::net::http {
namespace {

struct counter final : target {
  std::vector<int> seen;  // the loop's thread only
  std::atomic<int> count{0};
  void run(command& what) override {
    seen.push_back(what.what);
    ++count;
  }
};

TEST(loop, runs_commands_in_the_order_of_their_sender) {
  const auto io = loop::start("test");
  const auto to = std::make_shared<counter>();
  for (int i = 0; i < 10'000; ++i) EXPECT_TRUE(io->submit({to, i}));
  EXPECT_TRUE(eventually([&] { return to->count == 10'000; }));
  io->stop();
  EXPECT_TRUE(std::is_sorted(to->seen.begin(), to->seen.end()));
}

TEST(loop, a_command_that_gives_commands_does_not_starve_others) {
  const auto io = loop::start("test");
  std::atomic<bool> ended{false};
  flag other;
  std::function<void()> again = [&] {
    if (!ended) io->post(again);
  };
  io->post(again);
  io->post([&] { other.set(); });
  EXPECT_TRUE(other.wait());
  ended = true;
  io->stop();
}

TEST(loop, runs_each_dispatched_action_once_and_alone_while_it_stops) {
  constexpr int senders = 4, actions = 2'000;
  const auto io = loop::start("test");
  std::atomic<int> running = 0;
  int count = 0; // Not atomic, so that TSan checks the ordering of the actions.
  const auto action = [&] {
    EXPECT_EQ(++running, 1);
    ++count;
    --running;
  };
  std::vector<std::jthread> threads;
  threads.reserve(senders);
  for (int sender = 0; sender < senders; ++sender)
    threads.emplace_back([&, sender] {
      for (int i = 0; i < actions; ++i) {
        if (sender == 0 && i == actions / 2) io->stop();
        io->dispatch(action);
      }
    });
  threads.clear();
  EXPECT_EQ(count, senders * actions);
}

TEST(loop, stop_runs_queued_dispatched_actions_and_drops_posted_ones) {
  const auto io = loop::start("test");
  flag blocked;
  // This handler is not a step, so no command runs after it.
  boost::asio::post(io->context(), [&] {
    blocked.set();
    EXPECT_TRUE(eventually([&] { return io->context().stopped(); }));
  });
  ASSERT_TRUE(blocked.wait());
  std::vector<std::string> seen;
  io->post([&] { seen.emplace_back("posted"); });
  io->dispatch([&] {
    io->dispatch([&] { seen.emplace_back("nested"); });
    seen.emplace_back("queued");
  });
  io->stop();
  io->dispatch([&] { seen.emplace_back("late"); });
  EXPECT_EQ(seen, (std::vector<std::string>{"queued", "nested", "late"}));
}

TEST(loop, tells_once_that_a_round_is_over) {
  const auto io = loop::start("test");
  std::vector<std::string> seen;  // the loop's thread only
  flag over;
  io->post([&] {
    for (int i = 0; i < 3; ++i) {
      io->after_round([&] {
        seen.emplace_back("over");
        over.set();
      });
      seen.emplace_back("request");
    }
  });
  EXPECT_TRUE(over.wait());
  io->stop();
  EXPECT_EQ(seen, (std::vector<std::string>{"request", "request", "request", "over"}));
}

TEST(loop, what_waits_for_the_end_of_a_round_does_not_wait_for_all_of_a_long_one) {
  const auto io = loop::start("test");
  std::vector<std::string> seen;  // the loop's thread only
  flag over;
  const auto later = [&](const std::string& name) {
    boost::asio::post(io->context(), [&, name] {
      io->step([&] {
        seen.push_back(name);
        for (const auto start = clock::now(); clock::now() - start < std::chrono::milliseconds(2);) {}
        if (name == "last") over.set();
      });
    });
  };
  io->post([&] {
    later("first");
    later("last");
    io->after_round([&] { seen.emplace_back("over"); });
  });
  EXPECT_TRUE(over.wait());
  io->stop();
  // If the thread is preempted, the round already ends before the first step.
  ASSERT_EQ(seen.size(), 3U);
  EXPECT_EQ(seen.back(), "last");
}

TEST(loop, goes_on_after_exceptions) {
  const auto io = loop::start("test");
  flag after_command, after_step;
  io->post([] { throw std::runtime_error("in a command"); });
  io->post([&] { after_command.set(); });
  boost::asio::post(io->context(), [&] {
    io->step([&] {
      io->post([&] { after_step.set(); });
      throw std::runtime_error("in a step");
    });
  });
  EXPECT_TRUE(after_command.wait());
  EXPECT_TRUE(after_step.wait());
  io->stop();
}

TEST(loop, refuses_commands_after_its_end) {
  const auto io = loop::start("test");
  io->stop();
  EXPECT_FALSE(io->post([] { FAIL(); }));
  io->stop();
}

struct alarm final : timed {
  explicit alarm(loop& on) : io(on) {}
  loop& io;
  std::atomic<int> rang{0};
  void expired() override { ++rang; }
};

TEST(loop, deadlines_may_move_both_ways) {
  const auto io = loop::start("test");
  alarm moved_back(*io), moved_on(*io), forgotten(*io);
  io->post([&] {
    const auto now = clock::now();
    io->expire_at(moved_back, now + std::chrono::hours(1));
    io->expire_at(moved_back, now + std::chrono::milliseconds(20));
    io->expire_at(moved_on, now + std::chrono::milliseconds(20));
    io->expire_at(moved_on, now + std::chrono::hours(1));
    io->expire_at(forgotten, now + std::chrono::milliseconds(20));
    io->forget(forgotten);
  });
  EXPECT_TRUE(eventually([&] { return moved_back.rang == 1; }));
  EXPECT_EQ(moved_on.rang, 0);
  EXPECT_EQ(forgotten.rang, 0);
  flag clean;
  io->post([&] {
    io->forget(moved_on);
    clean.set();
  });
  EXPECT_TRUE(clean.wait());
  io->stop();
}

struct guest final : resident {
  bool evicted = false;
  void evict() override { evicted = true; }
};

TEST(loop, ends_its_residents_when_it_stops) {
  const auto io = loop::start("test");
  const auto stays = std::make_shared<guest>(), leaves = std::make_shared<guest>();
  flag in;
  io->post([&] {
    io->move_in(stays);
    io->move_in(leaves);
    io->move_out(*leaves);
    in.set();
  });
  ASSERT_TRUE(in.wait());
  io->stop();
  EXPECT_TRUE(stays->evicted);
  EXPECT_FALSE(leaves->evicted);
  EXPECT_EQ(stays.use_count(), 1);
}

TEST(loop, dates_have_the_form_of_rfc_9110) {
  const auto io = loop::start("test");
  io->stop();
  const auto date = io->date();
  EXPECT_EQ(date.size(), 29U) << date;
  EXPECT_EQ(date.substr(3, 2), ", ");
  EXPECT_TRUE(date.ends_with(" GMT"));
}

} // namespace
} // namespace troupe::net::http
