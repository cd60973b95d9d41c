#pragma once
#include "policies/api/json.hpp"
#include <map>
#include <string>
#include <unordered_map>
#include <unordered_set>

/// Indexes for code that looks up the items of one list in another. A nested scan would take quadratic time, and a
/// request can carry tens of thousands of items. The views point into the list.
namespace troupe::api {

/// The items of a list by one of their string members; the first item wins. `list` may be null.
class list_index {
public:
  list_index(const json::array* list, path key) {
    if (!list) return;
    for (auto& item : *list)
      if (auto* object = item.if_object()) items_.emplace(string_at(*object, key), object);
  }

  /// Null if no item has that key.
  [[nodiscard]] const json::object* find(std::string_view key) const {
    const auto found = items_.find(key);
    return found == items_.end() ? nullptr : found->second;
  }

private:
  std::unordered_map<std::string_view, const json::object*> items_;
};

/// The strings of a list, which may be null.
[[nodiscard]] inline std::unordered_set<std::string_view> string_set(const json::array* list) {
  std::unordered_set<std::string_view> out;
  if (!list) return out;
  for (auto& item : *list)
    if (auto* text = item.if_string()) out.emplace(*text);
  return out;
}

/// A text that two values share exactly if they are `semantically_equal`.
[[nodiscard]] inline std::string semantic_key(const json::value& value) {
  std::string out;
  if (auto* items = value.if_array()) {
    for (auto& item : *items)
      out.append("[").append(semantic_key(item)).append("]");
  } else if (auto* members = value.if_object()) {
    std::map<std::string_view, std::string> sorted;
    for (auto& member : *members)
      sorted.emplace(member.key(), semantic_key(member.value()));
    for (auto& [name, key] : sorted)
      if (!key.empty()) out.append("{").append(json::serialize(json::string_view(name))).append(key).append("}");
  } else if (!value.is_null()) {
    out = json::serialize(value);
  }
  return out;
}

/// The `semantic_key` of every item of a list, which may be null.
[[nodiscard]] inline std::unordered_set<std::string> semantic_set(const json::array* list) {
  std::unordered_set<std::string> out;
  if (!list) return out;
  for (auto& item : *list)
    out.insert(semantic_key(item));
  return out;
}

} // namespace troupe::api
