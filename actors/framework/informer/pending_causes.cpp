#include "actors/framework/informer/pending_causes.hpp"
#include <utility>

namespace troupe::tracing {

bool merge_cause(context& kept, const context& next) {
  if (!next) return false;
  const bool replaces = !kept || kept.sampled || !next.sampled || kept.trace == next.trace;
  if (kept && kept.trace != next.trace) {
    const scope last(replaces ? kept : next, "merged");
    set_detail("the work continues in the trace of another change");
  }
  if (replaces) kept = next;
  return replaces;
}

void drop_cause(const context& cause) {
  const scope last(cause, "not followed");
  set_detail("too many traced changes are waiting");
  set_failed();
}

void batch_causes::add(const std::string& subject) {
  const auto cause = current();
  if (!cause) return;
  set_detail(subject);
  if (waiting_.size() + running_.size() >= pending_causes_max) return drop_cause(cause);
  waiting_[{cause.trace, subject}] = cause;
}

scope batch_causes::begin(const char* name) {
  waiting_.merge(running_);
  running_ = std::exchange(waiting_, {});
  const auto rank = [](const context& cause) { return std::pair(!cause.sampled, cause.caused_ns); };
  context chosen, start;
  for (auto& [key, cause] : running_) {
    const scope waited(cause, "batch", category::timer);
    set_detail(key.second);
    if (is_active() && (!chosen || rank(cause) >= rank(chosen))) {
      chosen = cause;
      start = current();
    }
    cause = current();
  }
  std::erase_if(running_, [](const auto& each) { return !each.second; });
  return scope(start, name);
}

void batch_causes::finish(const char* milestone_name, category work) {
  for (const auto& [key, cause] : std::exchange(running_, {})) {
    const scope done(latest(cause), "synced", work);
    set_detail(key.second);
    milestone(milestone_name, key.second);
  }
}

} // namespace troupe::tracing
