#pragma once
#include "policies/apiserver/custom_resources/structural.hpp"
#include <unordered_map>

namespace troupe::policies::custom_resources {

/// What the items of a list were before an update. Only those of a list of type map can be told.
class former_items {
public:
  former_items(const structural& list, const json::value* before) : list_(list) {
    auto* items = before && list.list == cel::list_type::map ? before->if_array() : nullptr;
    if (!items) return;
    for (auto& item : *items)
      by_identity_.emplace(list.identity_of(item), &item);
  }

  /// Null pointer for an item that is new, or cannot be told.
  [[nodiscard]] const json::value* of(const json::value& item) const {
    if (by_identity_.empty()) return nullptr;
    auto found = by_identity_.find(list_.identity_of(item));
    return found == by_identity_.end() ? nullptr : found->second;
  }

private:
  const structural& list_;
  std::unordered_map<std::string, const json::value*> by_identity_;
};

/// What a member was before an update; null pointer for one that is new.
[[nodiscard]] inline const json::value* former_member(const json::value* before, std::string_view key) {
  return before ? api::find(*before, {key}) : nullptr;
}

} // namespace troupe::policies::custom_resources
