#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/framework/health/problem.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <cstdint>
#include <list>
#include <map>

namespace troupe::policies::controllers {

/// Detects two loops in which every request succeeds, and slows them down:
/// - Another client keeps undoing a write, so that the controller repeats it with the same content.
/// - New pods fail, are deleted or are released at once, so that the controller keeps replacing them.
///
/// The `owner` is the object that the controller reconciles. A change of its spec resets the backoff.
class loop_guard {
public:
  /// Beyond this number of owners, the least recently written one is forgotten.
  static constexpr std::size_t owners_max = 1024;
  static constexpr std::size_t targets_max = 16; ///< For each owner.

  /// Call this after a step has changed an object.
  void written(const api::object& owner, const step& write, queueing::instant now);
  /// Call this when a pod of the owner changes. `after` is null if the pod is gone. `seen` is the revision up to
  /// which the controller had seen all pods before this change.
  void pod_changed(const api::object& owner, const api::object& before, const api::object* after, std::int64_t seen,
                   api::time_point now);

  /// Removes the steps that are not due yet and those that depend on them, and makes the plan come back for them.
  /// Returns the owner's current loop, without a subject.
  std::optional<health::problem> throttle(const api::object& owner, plan& next, queueing::instant now);

private:
  struct last_write {
    std::uint64_t content = 0;
    queueing::loop_backoff backoff;
  };
  struct history {
    std::string uid;
    std::int64_t generation = 0;
    std::uint64_t spec = 0;                     ///< A hash, computed only when the generation changes.
    std::map<std::string, last_write> writes{}; ///< By target.
    queueing::loop_backoff replacements{};
    std::string pod_failure{};
    bool has_new_failure = false;
    /// Pods up to `counted_revision` existed before the last repeat, so their failures belong to that one.
    std::int64_t seen_revision = -1, counted_revision = -1;

    [[nodiscard]] queueing::instant due(const step& write) const;
  };

  history& history_of(const api::object& owner);

  std::list<history> recent_; ///< The most recently used comes first.
  std::map<std::string, std::list<history>::iterator, std::less<>> by_uid_;
};

/// Hashes the values that `after` sets and the members that it removes, without versions and transition times. Two
/// consecutive writes with the same result therefore undo the same change, whatever else another client has written.
/// Returns zero if nothing differs.
[[nodiscard]] std::uint64_t change_fingerprint(const api::json::object& before, const api::json::object& after,
                                               std::string_view ignored_member = {});

} // namespace troupe::policies::controllers
