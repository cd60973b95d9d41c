#include "policies/cluster/settings/follower.hpp"
#include "policies/cluster/settings/trial_problems.hpp"
#include "policies/framework/invariant.hpp"
#include "tests/policies/cluster/settings/sample_catalog.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::stored_settings {
namespace {

struct settings_follower : testing::Test {
  static constexpr component_set components{component::apiserver, component::ingress};
  static host_values audit(const char* value) { return {{{"audit", value}}, components}; }
  static sync_response offer(const host_values& wanted, bool has_turn = false) {
    return {.revision = 1, .values = wanted.values, .components = wanted.components, .has_turn = has_turn};
  }

  /// Starts a process with that saved copy.
  void start(const local_copy& saved) { subject = {sample_catalog(), saved, saved.usable({}), {}, host.now}; }
  void start_trial() { start({.applied = audit("old"), .trial = audit("new"), .known_problems = {{"Known", ""}}}); }
  host_actions after(std::chrono::milliseconds time) {
    host.now += time;
    return subject.tick(host);
  }
  host_actions exchange(const sync_response& response) {
    EXPECT_TRUE(after(second).send_request);
    return subject.on_response(host, response);
  }

  static constexpr std::chrono::seconds second{1};
  host_facts host{.trigger = "1",
                  .assigned = components,
                  .running = components,
                  .is_serving = true,
                  .has_saved_copy = true,
                  .validate = [](const value_map& values) -> error_or<> {
                    if (values == audit("invalid").values) return failure("not valid");
                    return {};
                  }};
  follower subject{sample_catalog(), {.applied = audit("old")}, audit("old"), {}, {}};
};

TEST_F(settings_follower, is_silent_until_the_trigger_changes) {
  EXPECT_FALSE(exchange(offer(audit("old"))).send_request);
  EXPECT_FALSE(after(std::chrono::hours(1)).send_request);
  host.trigger = "2";
  EXPECT_TRUE(after(second).send_request);
}

TEST_F(settings_follower, requests_nothing_during_the_start_unless_it_lacks_settings) {
  host.is_serving = false;
  EXPECT_FALSE(after(second).send_request);
  host.lacks_settings = true;
  EXPECT_TRUE(after(second).send_request);
}

TEST_F(settings_follower, restarts_only_after_it_has_held_the_turn_without_a_gap) {
  host.turn_confirmation = 2 * second;
  host.problems = {{"Known", "cause"}};
  EXPECT_TRUE(exchange(offer(audit("new"))).send_request);
  EXPECT_TRUE(subject.is<follower::awaiting_turn>());
  for (const bool has_turn : {true, true, false, true, true})
    EXPECT_FALSE(exchange(offer(audit("new"), has_turn)).restart);
  const auto actions = exchange(offer(audit("new"), true));
  EXPECT_TRUE(actions.restart);
  EXPECT_TRUE(actions.save ==
              (local_copy{.applied = audit("old"), .trial = audit("new"), .known_problems = {{"Known", ""}}}));
  EXPECT_FALSE(after(second).send_request);
}

TEST_F(settings_follower, gives_back_a_turn_that_it_no_longer_needs) {
  (void)exchange(offer(audit("new")));
  EXPECT_FALSE(subject.on_response(host, offer(audit("old"), true)).restart);
  EXPECT_TRUE(subject.is<follower::syncing>());
  (void)exchange(offer(audit("old")));
  EXPECT_TRUE(subject.is<follower::settled>());
}

TEST_F(settings_follower, applies_and_reports_the_values_of_a_component_that_has_not_started) {
  start({.applied = {audit("old").values, {component::apiserver}}});
  const host_values wanted{{{"audit", "old"}, {"port", "8080"}}, components};
  const auto actions = exchange(offer(wanted));
  EXPECT_TRUE(actions.apply == wanted && actions.save.value().applied == wanted);
  EXPECT_TRUE(actions.send_request && !actions.restart);
}

TEST_F(settings_follower, ignores_values_for_another_placement) {
  const auto actions = exchange(offer({{}, {component::ingress}}, true));
  EXPECT_FALSE(actions.apply || actions.restart);
  EXPECT_TRUE(subject.is<follower::syncing>());
}

TEST_F(settings_follower, reports_invalid_values_and_tries_them_again_later) {
  EXPECT_TRUE(exchange(offer(audit("invalid"))).send_request);
  EXPECT_EQ(subject.failure().cause, "not valid");
  (void)subject.on_response(host, offer(audit("invalid")));
  EXPECT_FALSE(after(failed_values_retry).send_request);
  EXPECT_TRUE(after(second).send_request);
  EXPECT_EQ(subject.failure().cause, "");
}

TEST_F(settings_follower, passes_a_trial_after_an_unbroken_healthy_time) {
  start_trial();
  EXPECT_FALSE(after(second).send_request);
  host.problems = {{"New", "cause"}};
  EXPECT_FALSE(after(trial_healthy_for).send_request);
  host.problems = {{"Known", "cause"}};
  EXPECT_FALSE(after(second).send_request);
  EXPECT_TRUE(after(trial_healthy_for).send_request);
  EXPECT_TRUE(subject.on_response(host, offer(audit("new"))).save == local_copy{.applied = audit("new")});
}

TEST_F(settings_follower, reverts_a_trial_with_a_new_problem) {
  start_trial();
  host.problems = {{"New", "cause"}};
  EXPECT_FALSE(after(trial_problem_timeout).restart);
  const auto actions = after(second);
  EXPECT_TRUE(actions.restart);
  EXPECT_EQ(actions.revert, "New: cause");
}

TEST_F(settings_follower, reverts_a_trial_that_it_cannot_report) {
  start_trial();
  (void)after(second);
  ASSERT_TRUE(after(trial_healthy_for).send_request);
  subject.on_error(host, "no route");
  EXPECT_EQ(after(trial_timeout).revert, "no route");
}

TEST_F(settings_follower, does_not_pass_a_trial_that_the_process_does_not_run) {
  subject = {sample_catalog(), {.applied = audit("old"), .trial = audit("new")}, audit("old"), {}, host.now};
  EXPECT_TRUE(exchange(offer(audit("new"))).save == local_copy{.applied = audit("old")});
}

TEST_F(settings_follower, keeps_polling_an_older_control_plane_with_backoff) {
  int requests = 0;
  for (int i = 0; i < 100; ++i) {
    if (!after(second).send_request) continue;
    ++requests;
    EXPECT_FALSE(subject.on_unsupported(host).restart);
  }
  EXPECT_EQ(requests, 28);
}

TEST_F(settings_follower, a_response_without_a_request_violates_an_invariant) {
  EXPECT_THROW((void)subject.on_response(host, offer(audit("old"))), invariant_violation);
  EXPECT_TRUE(violation_record::take().has_value());
}

TEST(trial_problems, selects_only_what_the_settings_of_this_node_can_cause) {
  const std::vector<health::listed_problem> all{
      {{"Own", "nodes/a", "counts"}},           {{"NodeAddressUnreachable", "nodes/b", "counts"}},
      {{"OfPeer", "nodes/b", "ignored"}},       {{"Warning", "", "ignored", "", true}},
      {{"Past", "", "ignored"}, "", "", false}, {{"ShardDegraded", "", "ignored"}},
      {{"SettingsPending", "", "ignored"}},     {{"SettingsNotSynced", "", "ignored"}}};
  EXPECT_EQ(trial_problems(all, "a"), (value_map{{"NodeAddressUnreachable", "counts"}, {"Own", "counts"}}));
}

} // namespace
} // namespace troupe::policies::stored_settings
