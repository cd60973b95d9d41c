#pragma once
#include "policies/api/object.hpp"
#include "policies/api/selector.hpp"
#include <map>
#include <optional>

namespace troupe::policies::controllers {

/// The pods of a ReplicaSet or ReplicationController, as its status counts them.
struct replica_totals {
  std::int64_t active = 0, fully_labeled = 0, ready = 0, available = 0, terminating = 0;
};

/// Keeps the totals of each owner current from the changes of its pods, so that a status update need not read all pods.
/// It forgets an owner as soon as that owner has a pod to adopt or release. It counts ready pods as available, so it
/// cannot follow an owner with `minReadySeconds`.
class replica_tally {
public:
  /// `totals` must come from a pass that found nothing to adopt or release.
  void remember(const api::object& owner, api::label_selector selector, api::label_selector template_labels,
                const replica_totals& totals);
  void forget(const api::object& owner) { owners_.erase(key_of(owner)); }
  /// `before` is null for a created pod, and `after` for a deleted pod.
  void pod_changed(const api::object* before, const api::object* after);
  /// Returns nothing unless the totals are known for this generation of the owner.
  [[nodiscard]] std::optional<replica_totals> find(const api::object& owner) const;

private:
  struct entry {
    std::int64_t generation = 0;
    api::label_selector selector, template_labels;
    replica_totals totals;
  };

  /// The namespace and the UID, because a reference to an owner is valid with any name.
  static api::object_key key_of(const api::object& owner) {
    return {std::string(owner.ns()), std::string(owner.uid())};
  }
  void count(const api::object& pod, std::int64_t sign);
  void forget_adopters_of(const api::object& orphan);

  std::map<api::object_key, entry> owners_;
};

} // namespace troupe::policies::controllers
