#include "actors/framework/controller/controller.hpp"
#include <caf/actor_clock.hpp>
#include <fmt/format.h>

/// Reports the keys that make no progress: those that keep failing, and those that run in a loop.
namespace troupe::actors::controller {

namespace {

constexpr const char* reconcile_reason = "ReconcileFailing";

} // namespace

std::string controller_state::subject_of(const api::object_key& key) const {
  return what.key_type().text() + "/" + key.text();
}

void controller_state::report_result(const api::object_key& key, const std::string& error) const {
  if (error.empty()) return problems.clear(reconcile_reason, subject_of(key));
  problems.raise({reconcile_reason, subject_of(key),
                  fmt::format("the {} controller keeps failing: {}", what.name, error),
                  "Resolve the error; the object's Events may have details. The controller keeps retrying.", true},
                 failure_grace);
}

void controller_state::report_exception(const std::string& subject, const std::exception& error) const {
  problems.record({"ObjectSkipped", subject,
                   fmt::format("the {} controller cannot process the object: {}", what.name, error.what()),
                   "This is a bug in Troupe. Report it with the object's YAML."});
}

void controller_state::throttle(const api::object_key& key, job& j) {
  for (auto& steps : j.plan.batches)
    for (auto& each : steps)
      if (each.what == controllers::action::update) each.before = std::as_const(view).of(each.type).find(each.key);
  const auto found = j.owner ? loops.throttle(*j.owner, j.plan, j.begun) : std::nullopt;
  const auto known = looping.find(key);
  if (known != looping.end() && (!found || found->reason != known->second)) {
    problems.clear(known->second, subject_of(key));
    looping.erase(known);
  }
  if (!found) return;
  problems.raise({found->reason, subject_of(key), found->cause, found->fix, found->warning});
  if (looping.try_emplace(key, found->reason).second)
    j.plan.events.push_back({j.owner, true, found->reason, found->cause});
}

} // namespace troupe::actors::controller
