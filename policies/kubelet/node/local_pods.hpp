#pragma once
#include "policies/api/object.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::policies::node {

/// The pods of a node with the status that the kubelet has observed, which the API server may not have yet.
class local_pods {
public:
  /// The values are those of the Pods API.
  enum class event_type : std::uint8_t { added = 1, modified = 2, deleted = 3, initial_sync_complete = 4 };
  struct event {
    event_type type;
    api::object_ptr pod;
  };

  /// Sets the node's pods. An observed status takes precedence over the one in this list.
  std::vector<event> replace(const std::vector<api::object_ptr>& pods);
  std::vector<event> observe(const api::object_ptr& pod, const api::json::object& status);

  /// Returns null for an unknown UID.
  [[nodiscard]] api::object_ptr find(std::string_view uid) const;
  /// Sorted by UID
  [[nodiscard]] std::vector<api::object_ptr> list() const;

private:
  struct entry {
    api::object_ptr source{};
    api::object_ptr served{}; ///< The same object as `source` unless the status differs
    bool is_observed = false;
    void serve(const api::json::object& status, std::vector<event>& events);
  };
  std::map<std::string, entry, std::less<>> by_uid_;
};

} // namespace troupe::policies::node
