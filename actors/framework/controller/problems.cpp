#include "actors/framework/controller/controller.hpp"
#include <caf/actor_clock.hpp>
#include <fmt/format.h>

/// Reports the keys that make no progress: those that keep failing, and those that run in a loop.
namespace troupe::actors::controller {

std::string controller_state::subject_of(const api::object_key& key) const {
  return what.key_type().text() + "/" + key.text();
}

void controller_state::report_result(const api::object_key& key, const std::string& error) const {
  if (error.empty()) return problems.clear(health::reconcile_failing, subject_of(key));
  problems.raise(health::reconcile_failing, subject_of(key),
                 fmt::format("the {} controller keeps failing: {}", what.name, error), failure_grace);
}

void controller_state::report_exception(const std::string& subject, const std::exception& error) const {
  problems.record(health::object_skipped, subject,
                  fmt::format("the {} controller cannot process the object: {}", what.name, error.what()));
}

void controller_state::throttle(const api::object_key& key, job& j) {
  for (auto& steps : j.plan.batches)
    for (auto& each : steps)
      if (each.what == controllers::action::update) each.before = std::as_const(view).of(each.type).find(each.key);
  const auto found = j.owner ? loops.throttle(*j.owner, j.plan, j.begun) : std::nullopt;
  const auto known = looping.find(key);
  if (known != looping.end() && (!found || found->reason != known->second.reason)) {
    problems.clear(known->second, subject_of(key));
    looping.erase(known);
  }
  if (!found) return;
  problems.raise(found->kind, subject_of(key), found->cause);
  if (looping.try_emplace(key, found->kind).second)
    j.plan.events.push_back({j.owner, true, found->reason, found->cause});
}

} // namespace troupe::actors::controller
