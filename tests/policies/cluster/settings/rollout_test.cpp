#include "policies/cluster/settings/rollout.hpp"
#include "tests/policies/cluster/settings/sample_catalog.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::stored_settings {
namespace {

const value_map audit_on{{"audit", "on"}};

/// Hosts 1 to 3 run everything, and host 4 is a worker.
struct settings_rollout : testing::Test {
  settings_rollout() {
    for (std::uint64_t id = 1; id <= 4; ++id) {
      plan.hosts.push_back({id, "n" + std::to_string(id), cluster::components_of_roles(id < 4, true)});
      requests[id].report.running = digest_of(value_map());
      sync(id);
    }
  }

  sync_response sync(std::uint64_t id, bool wants_turn = false) {
    requests[id].wants_turn = wants_turn;
    const auto response = plan.sync(id, read_sync_request(to_json(requests[id])));
    EXPECT_TRUE(read_rollout(to_json(plan.state)).value() == plan.state);
    return read_sync_response(to_json(response)).value();
  }

  sync_response start_with(std::uint64_t id, const value_map& flags) {
    requests[id].flags = requests[id].report.overrides = flags;
    for (auto& each : requests[id].report.overrides)
      each.second = digest_of(each.second);
    return sync(id);
  }

  void take_turn(std::uint64_t id) {
    const auto response = sync(id, true);
    EXPECT_TRUE(response.has_turn);
    requests[id].report.running = digest_of(without(response.values, requests[id].flags));
    sync(id);
  }

  [[nodiscard]] std::string phase() const { return status_data(plan).at("phase"); }

  rollout plan{sample_catalog()};
  std::map<std::uint64_t, sync_request> requests;
};

TEST_F(settings_rollout, one_host_restarts_at_a_time) {
  plan.import_objects(audit_on);
  EXPECT_TRUE(sync(2, true).has_turn);
  EXPECT_FALSE(sync(1, true).has_turn);
  take_turn(2);
  take_turn(1);
  EXPECT_EQ(phase(), "RollingOut");
  take_turn(3);
  EXPECT_EQ(phase(), "Complete");
  EXPECT_EQ(plan.state.stable.requested, audit_on);
}

TEST_F(settings_rollout, a_failure_reverts_all_hosts_until_the_request_changes) {
  plan.import_objects(audit_on);
  take_turn(1);
  sync(2, true);
  requests[2].report.failure = {digest_of(audit_on), "no space"};
  EXPECT_TRUE(sync(2).values.empty());
  EXPECT_EQ(phase(), "Reverting");
  take_turn(1);
  plan.import_objects(audit_on);
  EXPECT_EQ(phase(), "Reverted");
  EXPECT_EQ(plan.state.failure, "n2: no space");
  plan.import_objects({{"audit", "other"}});
  EXPECT_EQ(phase(), "RollingOut");
}

TEST_F(settings_rollout, a_host_that_does_not_return_causes_a_revert) {
  plan.import_objects(audit_on);
  sync(1, true);
  plan.advance(turn_timeout - std::chrono::seconds(1));
  EXPECT_EQ(phase(), "RollingOut");
  plan.advance(turn_timeout);
  EXPECT_TRUE(sync(2).values.empty());
  EXPECT_EQ(phase(), "Reverted");
}

TEST_F(settings_rollout, an_absent_store_member_blocks_only_other_members_and_is_named) {
  plan.hosts[2].store_is_away = true;
  plan.import_objects({{"port", "8080"}});
  EXPECT_FALSE(sync(1, true).has_turn);
  take_turn(4);
  plan.advance(turn_timeout);
  EXPECT_EQ(phase(), "RollingOut");
  EXPECT_NE(stalled_hosts(plan).find("or lagging: n3"), std::string::npos);
  requests[1].is_degraded = true;
  EXPECT_TRUE(sync(1, true).has_turn);
}

TEST_F(settings_rollout, an_offline_worker_is_reported_and_catches_up_at_its_start) {
  plan.import_objects({{"port", "8080"}});
  requests[4].is_starting = true;
  EXPECT_TRUE(sync(4).values.empty()) << "the value is unproven";
  for (std::uint64_t id = 1; id <= 3; ++id)
    take_turn(id);
  plan.advance(idle_timeout);
  EXPECT_EQ(phase(), "Complete");
  EXPECT_TRUE(stalled_hosts(plan).starts_with("n4 "));
  EXPECT_EQ(sync(4).values.at("port"), "8080");
  EXPECT_EQ(stalled_hosts(plan), "");
}

TEST_F(settings_rollout, invalid_objects_leave_the_target_unchanged) {
  plan.import_objects(audit_on);
  for (const auto& data :
       {value_map{{"audit", "invalid"}}, value_map{{"unknown", "1"}}, value_map{{"audit", "on"}, {"port", "1"}},
        value_map{{"audit", std::string(value_bytes_max + 1, 'x')}}}) {
    plan.import_objects(data);
    EXPECT_NE(plan.state.invalid, "");
    EXPECT_EQ(sync(1).values, audit_on);
  }
}

TEST_F(settings_rollout, a_credential_reaches_only_its_component) {
  const auto before = plan;
  plan.import_objects({{"token", "hunter2"}});
  EXPECT_EQ(sync(1).values.at("token"), "hunter2");
  EXPECT_TRUE(sync(4).values.empty());
  const api::json::array shown{describe(plan), to_json(status_data(plan)), describe_changes(before, plan)};
  EXPECT_EQ(api::json::serialize(shown).find("hunter2"), std::string::npos);
}

TEST_F(settings_rollout, the_first_flag_seeds_and_others_override) {
  EXPECT_TRUE(start_with(1, audit_on).differences.empty());
  EXPECT_TRUE(start_with(2, {{"audit", ""}}).differences.contains("audit"));
  EXPECT_EQ(sync(3).values, audit_on);
  plan.import_objects({{"audit", "other"}});
  EXPECT_TRUE(sync(1).differences.contains("audit"));
  EXPECT_EQ(sync(3).values.at("audit"), "other");
}

TEST_F(settings_rollout, a_worker_seeds_nothing) {
  EXPECT_TRUE(start_with(4, {{"audit", "on"}, {"port", "8080"}}).differences.contains("port"));
  EXPECT_EQ(plan.state.revision, 0);
}

TEST_F(settings_rollout, a_shared_seed_outlives_its_flag_until_it_is_unset) {
  start_with(1, audit_on);
  EXPECT_FALSE(plan.edited({}, {}, audit_on).has_value());
  EXPECT_EQ(start_with(1, {}).values, audit_on);
  ASSERT_TRUE(plan.propose(plan.edited({}, {}, audit_on).value()).has_value());
  EXPECT_TRUE(sync(2).values.empty());
}

TEST_F(settings_rollout, the_seed_of_a_sole_host_ends_with_its_flag) {
  plan.hosts.resize(1);
  EXPECT_TRUE(start_with(1, audit_on).values.empty());
  EXPECT_EQ(phase(), "Complete");
  EXPECT_TRUE(start_with(1, {}).values.empty());
  EXPECT_TRUE(plan.state.stable.seeds.empty());
}

TEST_F(settings_rollout, an_upgraded_host_inherits_seeds_only_for_new_components) {
  requests[2].report.flags_only = cluster::placeable_components;
  requests[4].report.flags_only = cluster::worker_components;
  start_with(1, audit_on);
  EXPECT_TRUE(sync(2).values.empty());
  EXPECT_TRUE(sync(2).differences.contains("audit"));
  plan.hosts[3].components = cluster::placeable_components;
  EXPECT_EQ(sync(4).values, audit_on);
  plan.import_objects(audit_on);
  EXPECT_EQ(sync(2).values, audit_on);
}

TEST_F(settings_rollout, a_report_is_escaped_but_flags_stay_exact) {
  sync_request sent;
  sent.report.failure.cause = "\x1b[2J";
  sent.report.overrides["\x1b[H"] = "digest";
  sent.flags["audit"] = "on\r\n";
  const auto received = read_sync_request(to_json(sent));
  EXPECT_EQ(received.report.failure.cause, "\\x1b[2J");
  EXPECT_TRUE(received.report.overrides.contains("\\x1b[H"));
  EXPECT_EQ(received.flags, sent.flags);
}

TEST_F(settings_rollout, a_worker_cannot_revert_a_setting_that_it_shares_with_the_api_server) {
  auto known = sample_catalog();
  known.definitions["profile"].needed_by = component_set{component::apiserver, component::kubelet};
  rollout hardening(known);
  hardening.hosts = plan.hosts;
  const value_map hardened{{"profile", "hardened"}};
  hardening.import_objects(hardened);
  requests[4].report.failure = {digest_of(hardened), "no space"};
  EXPECT_EQ(hardening.sync(4, requests[4]).values, hardened);
  EXPECT_EQ(hardening.state.failure, "");
  EXPECT_EQ(stalled_hosts(hardening), "n4 lacks the cluster's settings: no space");
}

TEST_F(settings_rollout, a_silent_worker_cannot_revert_a_setting_of_the_control_plane) {
  plan.import_objects({{"audit", "on"}, {"port", "8080"}});
  EXPECT_TRUE(sync(4, true).has_turn);
  plan.advance(turn_timeout);
  for (std::uint64_t id = 1; id <= 3; ++id)
    take_turn(id);
  plan.advance(idle_timeout);
  EXPECT_EQ(phase(), "Complete");
  EXPECT_TRUE(stalled_hosts(plan).starts_with("n4 "));
}

TEST_F(settings_rollout, a_worker_reverts_a_change_that_only_concerns_workers) {
  plan.import_objects(audit_on);
  plan.advance(idle_timeout);
  plan.import_objects({{"audit", "on"}, {"port", "8080"}});
  requests[4].report.failure = {digest_of(sync(4, true).values), "port in use"};
  sync(4);
  EXPECT_EQ(plan.state.failure, "n4: port in use");
}

TEST_F(settings_rollout, a_worker_makes_others_wait_only_once_per_revision) {
  plan.import_objects(audit_on);
  sync(4, true);
  plan.advance(turn_timeout);
  const auto expired = plan.state;
  EXPECT_TRUE(sync(4, true).has_turn);
  EXPECT_TRUE(plan.state == expired) << "a change would restart the timeouts";
  EXPECT_TRUE(sync(1, true).has_turn);
  EXPECT_FALSE(sync(4, true).has_turn);
  take_turn(1);
  plan.import_objects({{"port", "8080"}});
  EXPECT_TRUE(sync(4, true).has_turn);
  EXPECT_FALSE(sync(1, true).has_turn);
}

TEST_F(settings_rollout, a_report_cannot_add_a_line_about_another_host) {
  plan.import_objects({{"port", "8080"}});
  requests[4].report.overrides["port\nn9: Current"] = "digest";
  requests[4].report.failure = {"digest", "no space\nn9: Current"};
  sync(4);
  EXPECT_EQ(status_data(plan).at("hosts").find("\nn9"), std::string::npos);
  EXPECT_EQ(stalled_hosts(plan).find("\nn9"), std::string::npos);
}

} // namespace
} // namespace troupe::policies::stored_settings
