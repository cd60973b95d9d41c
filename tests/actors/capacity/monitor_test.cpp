#include "actors/capacity/disk_monitor.hpp"
#include "actors/capacity/monitor.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "tests/support/api_fixture.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::capacity {
namespace {

struct fake_capacity final : capacity_probe {
  policies::capacity::memory_limit memory_limit() override { return {limit_mebibytes << 20, "cgroup"}; }
  std::uint64_t memory_used() override { return (live_mebibytes + free_mebibytes) << 20; }
  void release_memory() override { free_mebibytes = 0; }
  unsigned saved_pauses() override { return pauses; }
  error_or<> save_pauses(unsigned count) override {
    pauses = count;
    return {};
  }
  std::uint64_t limit_mebibytes = 256, live_mebibytes = 20, free_mebibytes = 0;
  unsigned pauses = 0;
};

struct capacity_monitor_test : api_fixture {
  auto start_monitor(std::uint64_t id, const environment_ptr& host, const std::shared_ptr<fake_capacity>& probe) {
    const capacity_config config{id, "n" + std::to_string(id), true, true, {}, probe};
    initialize_budget(*host->memory(), config.options, *probe);
    auto monitor = own(spawn_capacity_monitor(*self.ptr(), host, dir, config));
    notify(monitor, nodes_atom::value,
           share(node_list{{.id = 1, .control_plane = true}, {.id = 2, .control_plane = true}}));
    run();
    return monitor;
  }
  apiserver::reply create_map(const std::string& ns, const std::string& name, std::size_t bytes = 1) {
    const api::json::object body{{"metadata", {{"namespace", ns}, {"name", name}}},
                                 {"data", api::json::object{{"a", std::string(bytes, 'x')}}}};
    auto user = apiserver::admin();
    user.name = "alice";
    return call(apiserver::create(user, config_maps, body));
  }
  std::shared_ptr<fake_capacity> local = std::make_shared<fake_capacity>();
};

TEST_F(capacity_monitor_test, growth_is_noticed_without_a_timer_and_a_larger_limit_lifts_the_restriction) {
  start_api();
  start_monitor(1, env, local);
  local->free_mebibytes = 200;
  EXPECT_EQ(create_map("a", "first", 300'000).code, 201);
  EXPECT_FALSE(lists_problem(sys, "NearMemoryBudget")) << "free memory does not count";

  local->live_mebibytes = 195;
  EXPECT_EQ(create_map("a", "second", 300'000).code, 201);
  EXPECT_EQ(create_map("default", "third").code, 403);
  EXPECT_EQ(create_map("a", "first").code, 409);
  EXPECT_EQ(call(apiserver::remove(apiserver::admin(), config_maps, {"a", "first"})).code, 200);
  EXPECT_TRUE(lists_problem(sys, "NearMemoryBudget"));
  EXPECT_EQ(local->pauses, 1U);

  local->limit_mebibytes = 1024;
  pass(std::chrono::seconds(2));
  EXPECT_EQ(create_map("default", "third").code, 201);
  EXPECT_FALSE(lists_problem(sys, "NearMemoryBudget"));
  EXPECT_EQ(local->pauses, 0U);
}

TEST_F(capacity_monitor_test, an_equal_api_server_restricts_the_others_while_it_runs) {
  start_api();
  start_monitor(1, env, local);
  const auto small = std::make_shared<fake_capacity>();
  small->live_mebibytes = 250;
  const auto other_env = environment::simulated(2, sys, env->now());
  const auto other = start_monitor(2, other_env, small);
  pass(std::chrono::seconds(45));
  const auto rejected = create_map("a", "x");
  EXPECT_NE(rejected.message().find("node n2 is close to its memory budget"), std::string::npos) << rejected.message();
  EXPECT_TRUE(other_env->memory()->controllers_paused());
  EXPECT_FALSE(env->memory()->controllers_paused());
  caf::anon_send_exit(other, caf::exit_reason::kill);
  run();
  EXPECT_EQ(create_map("a", "x").code, 201);
}

TEST_F(capacity_monitor_test, a_small_drop_ends_the_problem_only_if_it_lasts) {
  local->live_mebibytes = 160;
  start_monitor(1, env, local);
  local->live_mebibytes = 145;
  pass(std::chrono::seconds(15));
  EXPECT_TRUE(lists_problem(sys, "NearMemoryBudget"));
  pass(std::chrono::seconds(10));
  EXPECT_FALSE(lists_problem(sys, "NearMemoryBudget"));
}

TEST_F(capacity_monitor_test, a_recovering_host_takes_no_events_and_keeps_no_deleted_objects) {
  start_api();
  ASSERT_EQ(create_map("a", "x").code, 201);
  env->memory()->set_controllers_paused(true);
  const auto event = object(R"({"metadata":{"namespace":"a","name":"e"}})");
  EXPECT_EQ(call(apiserver::create(apiserver::admin(), {"", "v1", "events"}, event)).code, 403);
  auto request = *apiserver::get(apiserver::admin(), config_maps, {"a", ""});
  request.what = apiserver::verb::remove_collection;
  const auto deleted = call(share(std::move(request)));
  EXPECT_EQ(deleted.code, 200);
  EXPECT_TRUE(deleted.items.empty());
  EXPECT_EQ(create_map("a", "x").code, 201);
}

TEST_F(capacity_monitor_test, a_host_that_was_killed_under_pressure_starts_paused) {
  local->pauses = 1;
  start_monitor(1, env, local);
  EXPECT_TRUE(env->memory()->controllers_paused());
  EXPECT_TRUE(lists_problem(sys, "ControllersPaused"));
  pass(std::chrono::seconds(11));
  EXPECT_FALSE(env->memory()->controllers_paused());
  EXPECT_FALSE(lists_problem(sys, "ControllersPaused"));
}

TEST_F(capacity_monitor_test, a_smaller_api_server_steps_aside_and_returns) {
  start_api();
  start_monitor(1, env, local);
  const auto small = std::make_shared<fake_capacity>();
  small->limit_mebibytes = small->live_mebibytes = 160;
  const auto other_env = environment::simulated(2, sys, env->now());
  start_monitor(2, other_env, small);
  EXPECT_EQ(create_map("a", "x").code, 201);
  EXPECT_TRUE(other_env->fitness()->has(impairment::low_memory));
  EXPECT_TRUE(lists_problem(sys, "NearMemoryBudget"));
  small->live_mebibytes = 20;
  pass(std::chrono::seconds(1));
  EXPECT_FALSE(other_env->fitness()->has(impairment::low_memory));
}

TEST_F(capacity_monitor_test, the_storage_quota_follows_the_probe_of_the_disk_monitor) {
  constexpr std::uint64_t disk_bytes = std::uint64_t{100} << 30;
  const auto reading = std::make_shared<error_or<disk_space>>(disk_space{disk_bytes, disk_bytes, 0});
  const disk_monitor_config disk{"n1", true, [reading] { return *reading; }};
  own(sys.spawn(supervisor::supervisor, supervisor::supervisor_config{"node", {disk_monitor_child(env, disk)}}));
  type_usage usage(env->memory(), "secrets");
  usage.add("a", std::size_t{3} << 30, false);
  own(spawn_capacity_monitor(*self.ptr(), env, dir, {1, "n1", true, true, {}, local, disk.store}));
  pass(std::chrono::seconds(3));
  EXPECT_TRUE(lists_problem(sys, "NearStorageQuota"));
  *reading = disk_space{disk_bytes, disk_bytes, disk_bytes};
  pass(std::chrono::seconds(7));
  EXPECT_FALSE(lists_problem(sys, "NearStorageQuota"));
}

} // namespace
} // namespace troupe::actors::capacity
