#include "actors/framework/base/scheduling.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <future>
#include <gtest/gtest.h>
#include <latch>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

struct settings : caf::actor_system_config {
  explicit settings(std::size_t threads) { use_handover_scheduler(*this, threads); }
};

struct player_state { static inline const char* name = "player"; };
/// Gives every ball back.
caf::behavior player(stateful<player_state>* self) {
  return {[=](caf::actor other) { self->send(other, caf::actor(self)); }, [](int x) { return x + 1; }};
}
/// Passes a number on until it is 0, and says so.
caf::behavior relay(stateful<player_state>* self, caf::actor end) {
  return {[=](caf::actor next, int left) {
    if (left > 0) self->send(next, caf::actor(self), left - 1);
    else self->send(end, left);
  }};
}

TEST(scheduling, two_who_keep_waking_each_other_do_not_keep_the_only_worker) {
  settings cfg(1);
  caf::actor_system sys{cfg};
  auto one = sys.spawn(player), other = sys.spawn(player), third = sys.spawn(player);
  actors::notify(one, other);
  caf::scoped_actor self{sys};
  for (int i = 0; i < 100; ++i)
    self->request(third, 10s, i).receive([&](int x) { EXPECT_EQ(x, i + 1); }, [](caf::error&) { FAIL(); });
  for (auto& each : {one, other, third}) caf::anon_send_exit(each, caf::exit_reason::kill);
}

TEST(scheduling, timers_fire_in_order_and_a_pending_one_does_not_delay_the_shutdown) {
  settings cfg(1);
  std::vector<int> fired;
  {
    caf::actor_system sys{cfg};
    sys.spawn([&fired](stateful<player_state>* self) {
      self->after("never", 1h, [&fired] { fired.push_back(0); });
      for (const int number : {1, 2, 3})
        self->after("note", number * 1ms, [&fired, number] { fired.push_back(number); });
      self->after("quit", 5ms, [self] { self->quit(); });
      return caf::behavior{[](int) {}};
    });
  }
  EXPECT_EQ(fired, (std::vector{1, 2, 3}));
}

TEST(scheduling, blocking_actors_share_threads_but_never_wait_for_each_other) {
  constexpr int many = 40;
  std::latch all_running(many);
  settings cfg(1);
  caf::actor_system sys{cfg};
  caf::scoped_actor self{sys};
  std::vector<caf::actor> all(many);
  for (auto& each : all) {
    each = sys.spawn<caf::detached>([&](stateful<player_state>*) {
      return caf::behavior{[](int x) { return x; }, [&](run_atom) { all_running.arrive_and_wait(); }};
    });
    self->request(each, 10s, 1).receive([](int) {}, [](caf::error&) { FAIL(); });
  }
  EXPECT_LT(sys.detached_actors(), all.size());
  for (const auto& each : all)
    actors::notify(each, run_atom::value);
  all_running.wait();
}

/// Wakes another, and gets more mail before its handler ends.
caf::behavior waker(stateful<player_state>* self, std::shared_future<void> more, std::shared_future<void> other_ran) {
  return {[=](caf::actor other, caf::actor end) {
            self->send(other, end);
            self->send(end, 1);
            more.wait();
          },
          [=](caf::actor end) { self->send(end, other_ran.wait_for(10s) == std::future_status::ready ? 3 : 0); }};
}

TEST(scheduling, whom_an_actor_wakes_does_not_wait_for_its_later_mail) {
  settings cfg(2);
  caf::actor_system sys{cfg};
  caf::scoped_actor self{sys};
  std::promise<void> more, ran;
  auto other = sys.spawn([&](stateful<player_state>*) {
    return caf::behavior{[&](caf::actor) { ran.set_value(); }};
  });
  auto busy = sys.spawn(waker, more.get_future().share(), ran.get_future().share());
  actors::notify(busy, other, caf::actor(self));
  self->receive([](int x) { EXPECT_EQ(x, 1); });
  actors::notify(busy, caf::actor(self));
  more.set_value();
  self->receive([](int x) { EXPECT_EQ(x, 3) << "the other one had to wait"; });
  for (auto& each : {busy, other}) caf::anon_send_exit(each, caf::exit_reason::kill);
}

TEST(scheduling, chains_on_several_workers_all_come_to_their_end) {
  settings cfg(4);
  caf::actor_system sys{cfg};
  caf::scoped_actor self{sys};
  constexpr int chains = 200;
  std::vector<caf::actor> all;
  for (int i = 0; i < chains; ++i) {
    auto a = all.emplace_back(sys.spawn(relay, caf::actor(self)));
    auto b = all.emplace_back(sys.spawn(relay, caf::actor(self)));
    actors::notify(a, b, 50 + i);
  }
  int ended = 0;
  self->receive_while([&] { return ended < chains; })([&](int) { ++ended; }, caf::after(10s) >> [&] {
    ADD_FAILURE() << ended;
    ended = chains;
  });
  for (auto& each : all) caf::anon_send_exit(each, caf::exit_reason::kill);
}

TEST(scheduling, an_actor_with_slow_handlers_gives_up_the_only_worker) {
  settings cfg(1);
  caf::actor_system sys{cfg};
  caf::scoped_actor self{sys};
  std::atomic<int> handled = 0;
  const auto observer = sys.spawn([&](stateful<player_state>* me) {
    return caf::behavior{[&, me](run_atom) { me->send(caf::actor(self), handled.load()); }};
  });
  const auto slow = sys.spawn([&](stateful<player_state>* me) {
    return caf::behavior{[&, me](run_atom) {
      if (++handled == 1) me->send(observer, run_atom::value);
      const auto end = std::chrono::steady_clock::now() + handover::turn_length;
      while (std::chrono::steady_clock::now() < end)
        continue;
      if (handled < 30) me->send(me, run_atom::value);
    }};
  });
  actors::notify(slow, run_atom::value);
  self->receive([](int before) { EXPECT_LE(before, 2 * handover::messages_per_round); });
  for (auto& each : {observer, slow})
    caf::anon_send_exit(each, caf::exit_reason::kill);
  self->wait_for(slow);
}

struct gradual_state {
  static inline const char* name = "gradual";
  explicit gradual_state(stateful<gradual_state>* self) { start_gradually(*self); }
};

TEST(scheduling, a_request_overtakes_thousands_of_gradual_starts_and_all_of_them_happen) {
  constexpr int many = 5000;
  settings cfg(1);
  caf::actor_system sys{cfg};
  caf::scoped_actor self{sys};
  std::atomic<int> started = 0;
  std::promise<void> spawned, all_started;
  sys.spawn([&](stateful<player_state>*) { spawned.get_future().wait(); });
  for (int i = 0; i < many; ++i)
    sys.spawn([&](stateful<gradual_state>*) {
      if (++started == many) all_started.set_value();
    });
  sys.spawn([&](stateful<player_state>* asker) { asker->send(caf::actor(self), started.load()); });
  spawned.set_value();
  self->receive([&](int before) { EXPECT_LT(before, 300); });
  EXPECT_EQ(all_started.get_future().wait_for(60s), std::future_status::ready);
  self->await_all_other_actors_done(); // The last one may still be using the promise.
}

TEST(scheduling, a_long_mailbox_delays_gradual_starts) {
  constexpr int messages = 30'000, starters = 1000;
  settings cfg(1);
  caf::actor_system sys{cfg};
  caf::scoped_actor self{sys};
  std::atomic<int> started = 0;
  std::promise<void> spawned;
  sys.spawn([&](stateful<player_state>*) { spawned.get_future().wait(); });
  const auto busy = sys.spawn([&](stateful<player_state>* me) {
    return caf::behavior{[&, me](int number) {
      if (number == messages / 2) me->send(caf::actor(self), started.load());
    }};
  });
  for (int i = 0; i < messages; ++i)
    actors::notify(busy, i);
  for (int i = 0; i < starters; ++i)
    sys.spawn([&](stateful<gradual_state>*) { ++started; });
  spawned.set_value();
  self->receive([](int before) { EXPECT_LT(before, 20); });
  caf::anon_send_exit(busy, caf::exit_reason::kill);
  self->await_all_other_actors_done();
}

TEST(scheduling, few_actors_start_while_another_is_overloaded) {
  handover::coordinator_data queue(nullptr);
  queue.jobs.push_back(nullptr);
  queue.unstarted.resize(100);
  queue.congested_until = 2 * handover::turns_between_starts;
  while (queue.turns < queue.congested_until)
    queue.admit();
  EXPECT_EQ(queue.unstarted.size(), 98U);
  queue.admit();
  EXPECT_EQ(queue.unstarted.size(), 97U);
}

} // namespace
} // namespace troupe::actors
