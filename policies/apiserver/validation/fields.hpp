#pragma once
#include "policies/api/view.hpp"
#include "policies/apiserver/validation/field_path.hpp"

// Readers for documents that are not validated yet, in which any field may be missing.
namespace troupe::policies::validation {

namespace json = api::json;

inline const json::object no_object;

/// Whether the field is missing or null.
[[nodiscard]] inline bool absent(const json::object& in, std::string_view name) noexcept {
  auto* value = in.if_contains(name);
  return !value || value->is_null();
}
using api::object_or_empty;
[[nodiscard]] const json::object& spec_of(const json::object& body) noexcept;
/// Whether the field is a list that is not empty.
[[nodiscard]] bool has_items(const json::object& in, api::path where) noexcept;
/// Semantic equality, in which a null pointer equals null.
[[nodiscard]] bool same_value(const json::value* a, const json::value* b) noexcept;
[[nodiscard]] bool same_at(const json::object& a, const json::object& b, api::path where) noexcept;

/// The items of a list that are objects, or those that are strings. With `WithPath`, the range yields pairs of a path
/// and an item. The paths point into the range.
template <class Item, bool WithPath> class list_items {
public:
  list_items(const field_path& at, const json::array* list) noexcept : at_(at), list_(list) {}

  struct iterator {
    const list_items* range;
    std::size_t index;

    decltype(auto) operator*() const noexcept {
      if constexpr (WithPath)
        return std::pair<field_path, Item>(range->at_[index], range->item(index));
      else
        return range->item(index);
    }
    void operator++() noexcept { index = range->next(index + 1); }
    bool operator==(const iterator&) const = default;
  };
  [[nodiscard]] iterator begin() const noexcept { return {this, next(0)}; }
  [[nodiscard]] iterator end() const noexcept { return {this, list_ ? list_->size() : 0}; }

private:
  static constexpr json::kind wanted = std::is_reference_v<Item> ? json::kind::object : json::kind::string;

  [[nodiscard]] std::size_t next(std::size_t index) const noexcept {
    while (list_ && index < list_->size() && (*list_)[index].kind() != wanted)
      ++index;
    return index;
  }
  [[nodiscard]] Item item(std::size_t index) const noexcept {
    if constexpr (wanted == json::kind::object)
      return (*list_)[index].get_object();
    else
      return (*list_)[index].get_string();
  }

  field_path at_;
  const json::array* list_;
};

/// `list` may be null.
inline list_items<const json::object&, false> objects_in(const json::array* list) { return {field_path(), list}; }
inline list_items<std::string_view, false> strings_in(const json::array* list) { return {field_path(), list}; }

/// `at` is the path of `list`.
inline list_items<const json::object&, true> objects_in(const field_path& at, const json::array* list) {
  return {at, list};
}
inline list_items<std::string_view, true> strings_in(const field_path& at, const json::array* list) {
  return {at, list};
}

/// The list is the field `name` of `in`. `at` is the path of `in`, and must outlive the loop.
inline auto objects_in(const field_path& at, const json::object& in, std::string_view name) {
  return objects_in(at / name, api::array_at(in, {name}));
}
void objects_in(const field_path&&, const json::object&, std::string_view) = delete;

} // namespace troupe::policies::validation
