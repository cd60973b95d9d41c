#pragma once
#include "policies/api/object.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/time.hpp"
#include <map>
#include <optional>

namespace troupe::policies::controllers {

/// The pods of a ReplicaSet or ReplicationController, as its status counts them.
struct replica_totals {
  std::int64_t active = 0, fully_labeled = 0, ready = 0, terminating = 0;
  /// The number of ready pods by the time at which they become available. It is empty without `minReadySeconds`.
  std::map<api::time_point, std::int64_t> available_at{};

  /// Adds an active pod, or removes it if `sign` is -1.
  void add(const api::object& pod, const api::label_selector& template_labels, std::int64_t min_ready_seconds,
           std::int64_t sign);
  [[nodiscard]] std::int64_t available(api::time_point now) const;
  /// The time until the next ready pod becomes available.
  [[nodiscard]] std::optional<api::duration> next_available(api::time_point now) const;
};

/// Keeps the totals of each owner current from the changes of its pods, so that only scaling down reads all pods.
/// It forgets an owner as soon as that owner has a pod to adopt or release.
class replica_tally {
public:
  /// `totals` must come from a pass that found nothing to adopt or release.
  void remember(const api::object& owner, api::label_selector selector, api::label_selector template_labels,
                const replica_totals& totals);
  void forget(const api::object& owner);
  /// `before` is null for a created pod, and `after` for a deleted pod.
  void pod_changed(const api::object* before, const api::object* after);
  /// Returns null unless the totals are known for this generation of the owner.
  [[nodiscard]] const replica_totals* find(const api::object& owner) const;

private:
  struct entry {
    std::int64_t generation = 0, min_ready_seconds = 0;
    api::label_selector selector, template_labels;
    replica_totals totals;
  };

  void count(const api::object& pod, std::int64_t sign);
  void forget_adopters_of(const api::object& orphan);

  std::map<api::object_key, entry> owners_;
};

} // namespace troupe::policies::controllers
