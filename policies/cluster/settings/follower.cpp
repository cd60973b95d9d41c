#include "policies/cluster/settings/follower.hpp"
#include "policies/framework/invariant.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace troupe::policies::stored_settings {

namespace {

constexpr std::chrono::seconds request_backoff_max{4};
/// All waiting hosts together send at most 20 requests per second.
constexpr std::chrono::milliseconds poll_delay_per_host{50};

bool has_passed(const follower::on_trial& trial, queueing::instant now) {
  return trial.healthy_since && now - *trial.healthy_since >= trial_healthy_for;
}

} // namespace

follower::follower(const catalog& known, local_copy saved, host_values current, value_map overrides,
                   queueing::instant now)
    : known_(&known), overrides_(std::move(overrides)), saved_(std::move(saved)), current_(std::move(current)),
      phase_(syncing{}), failure_(saved_.failure), failed_at_(now) {
  // A trial that was saved without a restart has not begun, so it must not pass.
  if (saved_.trial != current_) saved_.trial.reset();
  if (saved_.trial) phase_ = on_trial{now};
  check_invariants();
}

host_actions follower::tick(const host_facts& host) {
  host_actions out;
  request_.reset();
  if (auto* trial = std::get_if<on_trial>(&phase_)) {
    out.revert = observe_trial(*trial, host);
    out.restart = !out.revert.empty();
    if (out.restart) phase_ = restarting{};
  } else if (const auto* idle = std::get_if<settled>(&phase_)) {
    const bool retries = !failure_.digest.empty() && host.now - failed_at_ > failed_values_retry;
    if (retries) failure_ = {};
    if (retries || host.trigger != idle->trigger) phase_ = syncing{};
  }
  out.send_request = may_send(host);
  if (out.send_request) request_ = {host.trigger, !is<awaiting_turn>()};
  check_invariants();
  return out;
}

host_actions follower::on_response(const host_facts& host, const sync_response& response) {
  const auto request = finish_request(host);
  backoff_ = {};
  auto out = follow(host, response, request.trigger);
  if (is<syncing>() || is<awaiting_turn>()) {
    out.send_request = request.allows_follow_up;
    if (out.send_request)
      request_ = {request.trigger, false};
    else
      next_request_at_ = host.now + poll_delay_per_host * host.cluster_size;
  }
  check_invariants();
  return out;
}

host_actions follower::on_unsupported(const host_facts& host) {
  const auto request = finish_request(host);
  // Such a control plane has no other values to offer, and gives no turns.
  auto out = follow(host, {.values = current_.values, .components = host.assigned, .has_turn = true}, request.trigger);
  // The trigger may not change when that control plane is upgraded.
  if (is<settled>()) phase_ = syncing{};
  back_off(host.now);
  check_invariants();
  return out;
}

void follower::on_error(const host_facts& host, std::string cause) {
  (void)finish_request(host);
  request_error_ = std::move(cause);
  back_off(host.now);
  check_invariants();
}

/// Returns why the trial has failed, or an empty string.
std::string follower::observe_trial(on_trial& trial, const host_facts& host) const {
  const auto problems = without(host.problems, saved_.known_problems);
  const auto elapsed = host.now - trial.began;
  if (!problems.empty() && host.is_serving && elapsed > trial_problem_timeout)
    return fmt::format("{}: {}", problems.begin()->first, problems.begin()->second);
  if (elapsed > trial_timeout) return request_error_.empty() ? "the node did not become ready" : request_error_;
  if (!problems.empty() || !host.is_serving)
    trial.healthy_since.reset();
  else if (!trial.healthy_since)
    trial.healthy_since = host.now;
  return {};
}

bool follower::may_send(const host_facts& host) const {
  if (is<settled>() || is<restarting>() || host.now < next_request_at_) return false;
  if (const auto* trial = std::get_if<on_trial>(&phase_)) return has_passed(*trial, host.now);
  // A new store must turn on its encryption before it receives credentials.
  return host.is_serving || host.lacks_settings;
}

follower::pending_request follower::finish_request(const host_facts& host) {
  invariant(request_.has_value(), "every response belongs to a request");
  const auto* trial = std::get_if<on_trial>(&phase_);
  invariant(trial == nullptr || has_passed(*trial, host.now), "a host reports a trial only after it has passed");
  request_error_.clear();
  return std::exchange(request_, std::nullopt).value();
}

host_actions follower::follow(const host_facts& host, const sync_response& response, const std::string& trigger) {
  // The request has told the cluster the result of the trial.
  if (saved_.trial) saved_.applied = std::exchange(saved_.trial, std::nullopt).value();
  saved_.failure = {};
  saved_.known_problems.clear();

  const host_values wanted{response.values, response.components};
  const auto used = without(wanted.values, overrides_);
  host_actions out{.differences = response.differences};
  // Only another request gives the turn back.
  const phase done = is<awaiting_turn>() ? phase(syncing{}) : phase(settled{trigger});

  if (response.revision == 0 && !host.has_saved_copy && !host.lacks_settings) {
    phase_ = settled{trigger}; // The cluster has never had settings, so the host needs no file.
  } else if (response.components != host.assigned) {
    phase_ = syncing{}; // The placement is applied first.
  } else if (failure_.digest == digest_of(used)) {
    phase_ = done;
  } else if (const auto valid = host.validate(used); !valid) {
    failure_ = {digest_of(used), valid.error().message()};
    failed_at_ = host.now;
    phase_ = syncing{};
  } else if (needs_restart(*known_, current_, wanted, overrides_, host.running)) {
    failure_ = {};
    phase_ = await_turn(host, wanted, response.has_turn);
    out.restart = is<restarting>();
  } else {
    const bool has_news = !failure_.digest.empty() || used != without(current_.values, overrides_);
    failure_ = {};
    out.apply = saved_.applied = current_ = wanted;
    phase_ = has_news ? phase(syncing{}) : done;
  }
  out.save = saved_;
  invariant(!out.restart || (response.has_turn && saved_.trial == wanted && saved_.applied == current_),
            "a host starts a trial only in its turn, and can fall back to the values that were running");
  return out;
}

follower::phase follower::await_turn(const host_facts& host, const host_values& wanted, bool has_turn) {
  if (!has_turn) return awaiting_turn{};
  const auto* waiting = std::get_if<awaiting_turn>(&phase_);
  const auto granted_at = waiting != nullptr ? waiting->granted_at.value_or(host.now) : host.now;
  if (host.now - granted_at < host.turn_confirmation) return awaiting_turn{granted_at};
  saved_.applied = current_;
  saved_.trial = wanted;
  saved_.trial_starts = 0;
  for (const auto& problem : host.problems)
    saved_.known_problems[problem.first] = "";
  return restarting{};
}

void follower::back_off(queueing::instant now) {
  next_request_at_ = now + backoff_;
  backoff_ = std::min(backoff_ + std::chrono::seconds(1), request_backoff_max);
}

void follower::check_invariants() const {
  invariant(saved_.trial.has_value() == (is<on_trial>() || is<restarting>()),
            "the saved copy has trial values exactly during a trial and its restarts");
  invariant(!is<on_trial>() || saved_.trial == current_, "a host on trial runs the trial values");
  invariant(!is<awaiting_turn>() || failure_.digest.empty(), "a host that waits for its turn reports no failure");
  invariant(!request_ || !(is<settled>() || is<restarting>()), "a settled or restarting host sends no request");
}

} // namespace troupe::policies::stored_settings
