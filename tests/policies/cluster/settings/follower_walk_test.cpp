#include "policies/cluster/settings/follower.hpp"
#include "policies/cluster/settings/rollout.hpp"
#include "tests/policies/cluster/settings/sample_catalog.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::stored_settings {
namespace {

/// Runs three followers against the cluster's `rollout`, with random changes, crashes, full disks and lost messages.
/// The value "rejected" fails a host's validation, and "unhealthy" fails its trial.
class follower_walk {
public:
  explicit follower_walk(std::uint32_t seed) : random_(seed) {
    for (std::uint64_t id = 1; id <= 3; ++id) {
      cluster_.hosts.push_back({id, "n" + std::to_string(id), components});
      hosts_.push_back({.id = id, .disk = {.applied = {{}, components}}});
      start(hosts_.back());
    }
  }

  void run(int seconds, bool with_faults) {
    has_faults_ = with_faults;
    for (int i = 0; i < seconds && !testing::Test::HasFailure(); ++i) {
      now_ += std::chrono::seconds(1);
      constexpr std::array values{"a", "b", "c", "rejected", "unhealthy"};
      if (fault(3)) cluster_.import_objects({{"audit", values.at(random_() % values.size())}});
      for (auto& host : hosts_) {
        if (fault(1)) start(host);
        step(host);
        check_safety();
      }
      if (std::exchange(last_state_, cluster_.state) != cluster_.state) changed_at_ = now_;
      cluster_.advance(now_ - changed_at_);
    }
  }

  void expect_convergence() const {
    EXPECT_FALSE(cluster_.state.active);
    EXPECT_EQ(cluster_.state.holder, 0U);
    for (const auto& host : hosts_) {
      EXPECT_TRUE(host.process.value().is<follower::settled>());
      EXPECT_EQ(host.current.values, cluster_.merged(cluster_.state.target()));
      EXPECT_TRUE((host.disk == local_copy{.applied = host.current, .trial_starts = host.disk.trial_starts}));
    }
  }

  int trials = 0, reverts = 0;

private:
  static constexpr component_set components{component::store, component::apiserver};

  struct simulated_host {
    std::uint64_t id = 0;
    local_copy disk{};
    host_values current{};
    std::optional<follower> process{};
    queueing::instant serves_at{};
    bool is_unproven = false; ///< It has restarted in its turn, and has not reported since.
  };

  static bool has_value(const value_map& values, const char* value) { return values == value_map{{"audit", value}}; }
  bool fault(unsigned percent) { return has_faults_ && random_() % 100 < percent; }

  void start(simulated_host& host) {
    host.disk.note_start({});
    host.current = host.disk.usable({});
    host.process.emplace(sample_catalog(), host.disk, host.current, value_map(), now_);
    host.serves_at = now_ + std::chrono::seconds(random_() % 4);
  }

  [[nodiscard]] host_facts observe(const simulated_host& host) const {
    return {.now = now_,
            .trigger = std::to_string(cluster_.state.revision),
            .assigned = components,
            .running = components,
            .is_serving = now_ >= host.serves_at,
            .has_saved_copy = true,
            .cluster_size = 3,
            .turn_confirmation = std::chrono::milliseconds(2'500),
            .problems = has_value(host.current.values, "unhealthy") ? value_map{{"Broken", "cause"}} : value_map(),
            .validate = [](const value_map& values) -> error_or<> {
              if (has_value(values, "rejected")) return failure("rejected");
              return {};
            }};
  }

  void step(simulated_host& host) {
    auto next = host.process.value();
    for (auto actions = next.tick(observe(host));; actions = exchange(host, next)) {
      if ((actions.save || actions.restart) && fault(5)) return; // The disk is full.
      host.disk = actions.save.value_or(host.disk);
      host.current = actions.apply.value_or(host.current);
      host.process = next;
      if (actions.restart) return restart(host, actions.revert);
      if (!actions.send_request) return;
    }
  }

  void restart(simulated_host& host, const std::string& revert) {
    if (revert.empty()) {
      EXPECT_EQ(cluster_.state.holder, host.id) << "a host restarts only in its turn";
      host.is_unproven = true;
      ++trials;
    } else {
      EXPECT_TRUE(host.disk.note_failure({}, revert));
      ++reverts;
    }
    start(host);
  }

  host_actions exchange(simulated_host& host, follower& next) {
    std::optional<sync_response> response;
    if (!fault(10)) {
      response =
          cluster_.sync(host.id, {.report = {.running = digest_of(host.current.values), .failure = next.failure()},
                                  .wants_turn = next.is<follower::awaiting_turn>()});
      host.is_unproven = false;
    }
    if (response && !fault(10)) return next.on_response(observe(host), *response);
    next.on_error(observe(host), "lost");
    return {};
  }

  void check_safety() const {
    EXPECT_LE(std::ranges::count(hosts_, true, &simulated_host::is_unproven), 1);
    for (const auto& host : hosts_) {
      EXPECT_FALSE(has_value(host.current.values, "rejected"));
      EXPECT_FALSE(has_value(host.disk.applied.values, "unhealthy"));
      EXPECT_TRUE(host.current == host.disk.usable({})) << "a crash does not change the values";
    }
  }

  std::mt19937 random_;
  rollout cluster_{sample_catalog()};
  rollout_state last_state_;
  std::vector<simulated_host> hosts_;
  queueing::instant now_{}, changed_at_{};
  bool has_faults_ = false;
};

TEST(settings_follower_walk, hosts_restart_one_at_a_time_keep_only_working_values_and_converge) {
  int trials = 0, reverts = 0;
  for (std::uint32_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    follower_walk walk(seed);
    walk.run(300, /*with_faults=*/true);
    walk.run(120, /*with_faults=*/false);
    walk.expect_convergence();
    trials += walk.trials;
    reverts += walk.reverts;
  }
  EXPECT_GT(trials, 500);
  EXPECT_GT(reverts, 50);
}

} // namespace
} // namespace troupe::policies::stored_settings
