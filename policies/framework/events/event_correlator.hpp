#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include <cstdint>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

namespace troupe::policies::node {

/// What an event is about: core/v1 ObjectReference.
struct object_reference {
  std::string api_version, kind, ns, name, uid, resource_version;
  std::string field_path; ///< "spec.containers{web}" for an event about one container
};

/// Reference to a whole object, or to the part of it at `field_path`.
[[nodiscard]] object_reference reference_to(const api::object& object, std::string_view field_path = {});

/// One thing worth telling a user, before equal ones are folded into one core/v1 Event.
struct event {
  object_reference about;
  bool warning = false;       ///< type Warning instead of Normal
  std::string reason;         ///< "Pulled", "FailedScheduling", …
  std::string message;
  std::string component;      ///< "kubelet", "default-scheduler", "deployment-controller", …
  std::string host;           ///< node name of a kubelet; empty for others
};

/// Of the component that does what people order, and says who did what to which node.
inline constexpr std::string_view audit_component = "inspector";
/// Whoever may act must not be able to hide an act among others: each is an Event of its own.
[[nodiscard]] inline bool is_audit(const event& e) noexcept { return e.component == audit_component; }

/// A core/v1 Event to write.
struct event_write {
  bool repeat = false;  ///< the Event is there already: patch it with `event_patch`, create it only if it is gone
  api::json::object event;
};

/// Merge patch that brings an existing Event to the count, time and message of `event`.
[[nodiscard]] api::json::object event_patch(const api::json::object& event);

/// Folds equal events into one with a count, and similar ones into a combined one, and holds back objects that spam, as
/// client-go's EventCorrelator: after 10 different messages of one reason within 10 minutes the rest is combined; one
/// object of one source gets 25 events at once and one more every 5 minutes. Remembers at most 4096 of each. Audits are
/// neither folded nor held back.
class event_correlator {
public:
  /// What to write for `e`; empty if it is held back. Names are unique for as long as `now` does not jump back.
  [[nodiscard]] std::optional<event_write> observe(const event& e, api::time_point now);

private:
  struct seen {
    std::string name;         ///< of the Event object
    api::time_point first;
    std::int64_t count = 0;
  };
  struct similar {
    std::set<std::size_t> messages; ///< Hashes
    api::time_point last;
  };
  struct bucket {
    double tokens = 0;
    api::time_point filled;
  };
  /// An LRU map. It keeps only the hash of each key, so its size does not depend on the length of messages.
  template <class T> struct recent {
    std::list<std::pair<std::size_t, T>> order;
    std::unordered_map<std::size_t, typename std::list<std::pair<std::size_t, T>>::iterator> index;
    T& at(const std::string& key);
  };

  bool allowed(const std::string& key, api::time_point now);
  bool combined(const std::string& key, const std::string& message, api::time_point now);

  recent<seen> seen_;
  recent<similar> similar_;
  recent<bucket> buckets_;
  std::uint64_t written_ = 0;
};

} // namespace troupe::policies::node
