#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/events/recorder.hpp"
#include "tests/support/fake_api.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

namespace troupe::actors::events {
namespace {

using namespace std::chrono_literals;

struct recorder_test : testing::Test {
  struct quiet_system : caf::actor_system_config {
    quiet_system() { set("scheduler.policy", caf::atom("testing")); }
  } cfg;
  caf::actor_system sys{cfg};
  caf::scheduler::test_coordinator& sched = dynamic_cast<caf::scheduler::test_coordinator&>(sys.scheduler());
  environment_ptr env = environment::simulated(1, sys, *api::parse_time("2026-11-22T16:00:00Z"));
  directory::directory_actor dir = sys.spawn(directory::directory);
  api_log log;
  apiserver::apiserver_actor server = sys.spawn(fake_api, &log);
  recorder_actor rec;
  api::object_ptr pod = api::object::parse(
    R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"web","namespace":"default","uid":"u"}})");

  void run() { while (sched.try_run_once()) {} }
  void offer() {
    actors::notify(dir, offer_atom::value, std::string("apiserver"), caf::actor_cast<caf::strong_actor_ptr>(server));
    run();
  }
  void start(recorder_config config = {}, caf::timespan batch_delay = {}) {
    config.batch_delay = batch_delay;
    rec = sys.spawn(recorder, env, dir, config);
    run();
  }
  void report(std::string message) {
    record(rec, apiserver::node("n1"), "kubelet", "n1", *pod, false, "Pulled", std::move(message));
    run();
  }
  void act(std::string message) {
    record(rec, apiserver::admin(), policies::node::audit_component, "", *pod, false, "Pause", std::move(message));
    run();
  }
  [[nodiscard]] std::vector<std::string> written() const {
    std::vector<std::string> out;
    for (auto& c : log.calls)
      if (c.what == apiserver::verb::create) out.emplace_back(api::string_at(c.object->body(), {"message"}));
    return out;
  }
  ~recorder_test() override {
    for (auto& a :
         {caf::actor_cast<caf::actor>(rec), caf::actor_cast<caf::actor>(server), caf::actor_cast<caf::actor>(dir)})
      caf::anon_send_exit(a, caf::exit_reason::kill);
    run();
    sched.clock().cancel_all();
  }
};

TEST_F(recorder_test, equal_reports_become_one_create_and_one_patch_under_the_reporters_identity) {
  start();
  offer();
  report("done");
  report("done");
  ASSERT_EQ(log.calls.size(), 2u);
  EXPECT_EQ(log.calls[0].what, apiserver::verb::create);
  EXPECT_EQ(log.calls[0].who.name, "system:node:n1");
  EXPECT_EQ(log.calls[1].what, apiserver::verb::patch);
  EXPECT_EQ(log.calls[1].name, log.calls[0].object->name());
}

TEST_F(recorder_test, normal_events_are_written_together_after_a_delay_or_with_a_warning) {
  start({}, 50ms);
  offer();
  for (const auto* message : {"a", "b", "a"})
    report(message);
  EXPECT_TRUE(log.calls.empty());
  sched.clock().advance_time(50ms);
  run();
  ASSERT_EQ(log.calls.size(), 2u);
  EXPECT_EQ(api::int_at(log.calls[0].object->body(), {"count"}), 2);
  report("c");
  record(rec, apiserver::node("n1"), "kubelet", "n1", *pod, true, "Failed", "d");
  run();
  EXPECT_EQ(written(), (std::vector<std::string>{"a", "b", "c", "d"}));
}

TEST_F(recorder_test, reports_wait_for_an_api_server) {
  start();
  report("done");
  EXPECT_TRUE(log.calls.empty());
  offer();
  EXPECT_EQ(log.calls.size(), 1u);
}

TEST_F(recorder_test, an_event_that_expired_is_created_again) {
  start();
  offer();
  report("done");
  log.codes = {404, 201};
  report("done");
  ASSERT_EQ(log.calls.size(), 3u);
  EXPECT_EQ(log.calls[2].what, apiserver::verb::create);
}

TEST_F(recorder_test, a_busy_api_server_is_asked_again_later) {
  start();
  offer();
  log.codes = {429};
  report("done");
  EXPECT_EQ(log.calls.size(), 1u);
  sched.advance_time(10s);
  run();
  EXPECT_EQ(log.calls.size(), 2u);
}

TEST_F(recorder_test, a_refused_event_is_not_tried_again) {
  start();
  offer();
  log.codes = {403};
  report("done");
  sched.advance_time(60s);
  run();
  EXPECT_EQ(log.calls.size(), 1u);
}

TEST_F(recorder_test, more_reports_than_may_wait_are_dropped) {
  recorder_config config;
  config.waiting_max = 3;
  start(config);
  for (int i = 0; i < 8; ++i) report("m" + std::to_string(i));
  offer();
  EXPECT_EQ(log.calls.size(), 3u);
}

TEST_F(recorder_test, a_silent_api_server_gets_no_more_calls_than_may_be_in_flight) {
  recorder_config config;
  config.in_flight_max = 2;
  start(config);
  offer();
  log.silent = true;
  for (int i = 0; i < 5; ++i) report("m" + std::to_string(i));
  EXPECT_EQ(log.calls.size(), 2u);
}

TEST_F(recorder_test, audits_are_all_written_in_their_order_though_reports_wait_and_the_api_server_fails) {
  recorder_config config;
  config.waiting_max = 1;
  config.tries_max = 1;
  start(config);
  std::vector<std::string> acts;
  for (int i = 0; i < 60; ++i) act(acts.emplace_back("act " + std::to_string(i)));
  log.codes = {201, 503};
  offer();
  EXPECT_EQ(log.calls.size(), 2u) << "one after another";
  sched.advance_time(10s);
  run();
  acts.insert(acts.begin() + 1, "act 1"); // The one that was refused at first.
  EXPECT_EQ(written(), acts);
}

TEST_F(recorder_test, the_queue_is_limited_in_bytes) {
  recorder_config config;
  config.waiting_bytes_max = std::size_t{64} << 10; // Each message is cut to 16 KiB.
  start(config);
  for (char letter = 'a'; letter < 'i'; ++letter)
    report(std::string(std::size_t{1} << 20, letter));
  offer();
  EXPECT_EQ(log.calls.size(), 4U);
  report("there is room again");
  EXPECT_EQ(log.calls.size(), 5U);
}

} // namespace
} // namespace troupe::actors::events
