#pragma once
#include "policies/cluster/settings/local_copy.hpp"
#include "policies/framework/queueing/clock.hpp"
#include <variant>

namespace troupe::policies::stored_settings {

/// A host passes its trial when it has been healthy for the first duration. It fails if it has a new problem after the
/// second, or has not reported after the third.
inline constexpr std::chrono::milliseconds trial_healthy_for{1'500}, trial_problem_timeout{20'000},
    trial_timeout{60'000};
/// The cause of a failure, such as a missing directory, can go away without a change of the settings.
inline constexpr std::chrono::minutes failed_values_retry{5};

/// What a `follower` observes of its host at one instant.
struct host_facts {
  queueing::instant now{};
  std::string trigger{}; ///< Changes whenever this host's values may have changed
  component_set assigned{}, running{};
  bool is_serving = false;     ///< The start is over.
  bool lacks_settings = false; ///< Some components wait for their values.
  bool has_saved_copy = false;
  std::int64_t cluster_size = 1;
  /// A member of the store that has just stalled looks reachable until its link times out. The cluster then takes the
  /// turn back, so the host must hold it for this long before it restarts.
  std::chrono::milliseconds turn_confirmation{};
  value_map problems{}; ///< The result of `trial_problems`. A settled follower does not read it.
  std::function<error_or<>(const value_map&)> validate{}; ///< Fails if this host must not use the values.
};

/// What the host must do after a transition, in the order of the fields.
struct host_actions {
  std::optional<local_copy> save{};       ///< The host sets its cluster ID and serial number.
  std::optional<host_values> apply{};     ///< Use these values without a restart.
  std::optional<value_map> differences{}; ///< Report these instead of the previous ones.
  std::string revert{};                   ///< If set, the trial has failed for this reason. Save that failure.
  bool restart = false;
  bool send_request = false; ///< Pass the outcome to one of the `on_` methods.
};

/// One host's side of a `rollout`, for the lifetime of one process. It does no I/O and reads no clock.
///
///   on_trial       -> syncing, settled   It was healthy, and the cluster has received that result.
///   on_trial       -> restarting         It was not. The next process uses the previous values.
///   settled        -> syncing            The trigger has changed, or failed values are due for a retry.
///   syncing        -> settled            It uses its values or has reported that they fail.
///   syncing        -> awaiting_turn      Its values affect a running component.
///   awaiting_turn  -> restarting         It has held the turn long enough. The next process starts on trial.
///   awaiting_turn  -> syncing, settled   Its values have changed again.
///
/// If an action fails, the caller must return to a copy of the follower from before the transition.
///
/// Invariants:
///  1. The saved copy has trial values exactly while the follower is on trial or restarting.
///  2. A host on trial runs the trial values, and sends no request until it has been healthy for `trial_healthy_for`.
///     The cluster takes any request as success, and passes the turn on.
///  3. A host restarts only to start or to revert a trial. A new trial falls back to the values that were running.
///  4. A host that waits for its turn reports no failure, so its request cannot also revert the rollout.
///  5. Every response belongs to a request, and a host that restarts sends none.
class follower {
public:
  struct on_trial {
    queueing::instant began{};
    std::optional<queueing::instant> healthy_since{};
  };
  struct syncing {};
  struct settled {
    std::string trigger{}; ///< Its value before the last request
  };
  struct awaiting_turn {
    std::optional<queueing::instant> granted_at{};
  };
  struct restarting {};
  using phase = std::variant<on_trial, syncing, settled, awaiting_turn, restarting>;

  /// The process runs with `current`. `known` must outlive the follower.
  follower(const catalog& known, local_copy saved, host_values current, value_map overrides, queueing::instant now);

  /// Call this about once per second.
  [[nodiscard]] host_actions tick(const host_facts& host);
  [[nodiscard]] host_actions on_response(const host_facts& host, const sync_response& response);
  /// All API servers run a release without stored settings.
  [[nodiscard]] host_actions on_unsupported(const host_facts& host);
  void on_error(const host_facts& host, std::string cause);

  template <class Phase> [[nodiscard]] bool is() const { return std::holds_alternative<Phase>(phase_); }
  /// The values that this host does not work with. Each request reports them.
  [[nodiscard]] const failed_values& failure() const { return failure_; }
  /// Why the last request failed, or an empty string.
  [[nodiscard]] const std::string& request_error() const { return request_error_; }

private:
  struct pending_request {
    std::string trigger{};
    bool allows_follow_up = false; ///< A second request asks for a turn, or reports the result of the first.
  };

  [[nodiscard]] std::string observe_trial(on_trial& trial, const host_facts& host) const;
  [[nodiscard]] bool may_send(const host_facts& host) const;
  [[nodiscard]] pending_request finish_request(const host_facts& host);
  [[nodiscard]] host_actions follow(const host_facts& host, const sync_response& response, const std::string& trigger);
  [[nodiscard]] phase await_turn(const host_facts& host, const host_values& wanted, bool has_turn);
  void back_off(queueing::instant now);
  void check_invariants() const;

  const catalog* known_;
  value_map overrides_;
  local_copy saved_;
  host_values current_;
  phase phase_;

  failed_values failure_;
  queueing::instant failed_at_;

  std::optional<pending_request> request_;
  std::string request_error_;
  queueing::instant next_request_at_{};
  std::chrono::seconds backoff_{0};
};

} // namespace troupe::policies::stored_settings
