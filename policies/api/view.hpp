#pragma once
#include "policies/api/object.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/time.hpp"
#include <concepts>
#include <cstddef>
#include <iterator>
#include <optional>
#include <type_traits>
#include <utility>

// The base of the typed views in "policies/api/views/<group>_<version>.hpp", which tools/tables/views.py generates.
// A view is one pointer into a document, and is valid as long as that document is unchanged. A missing field, or a
// field of the wrong type, reads as Go's zero value, or as an empty optional if the Go field is a pointer.
namespace troupe::api {

/// A port number or name, or a count or percentage.
class int_or_string {
public:
  explicit int_or_string(const json::value* value = nullptr) noexcept : value_(value) {}
  [[nodiscard]] bool is_string() const noexcept { return value_ && value_->is_string(); }
  /// Returns 0 for a string.
  [[nodiscard]] std::int64_t number() const noexcept;
  /// Returns an empty string for a number.
  [[nodiscard]] std::string_view string() const noexcept;

private:
  const json::value* value_;
};

namespace internal {

/// Converts a field to `T`. The result is empty if the field is missing or has another type.
template <class T> std::optional<T> read_optional(const json::value* field) noexcept;
template <> std::optional<std::string_view> read_optional(const json::value* field) noexcept;
template <> std::optional<std::int64_t> read_optional(const json::value* field) noexcept;
template <> std::optional<bool> read_optional(const json::value* field) noexcept;
template <> std::optional<quantity> read_optional(const json::value* field) noexcept;
template <> std::optional<time_point> read_optional(const json::value* field) noexcept;
template <> std::optional<int_or_string> read_optional(const json::value* field) noexcept;

template <class T> T read(const json::value* field) noexcept {
  if constexpr (std::is_class_v<T> && std::is_constructible_v<T, const json::value*>)
    return T(field);
  else
    return read_optional<T>(field).value_or(T{});
}

const json::object& empty_object() noexcept;
const json::array& empty_array() noexcept;

/// Iterates over a list or map, and yields its elements by value.
template <class T, class Position> class iterator {
public:
  using value_type = T;
  using reference = T;
  using pointer = void;
  using difference_type = std::ptrdiff_t;
  using iterator_category = std::forward_iterator_tag;

  iterator() = default;
  explicit iterator(const Position* position) noexcept : position_(position) {}

  T operator*() const noexcept {
    if constexpr (std::is_same_v<Position, json::value>)
      return read<T>(position_);
    else
      return {position_->key(), read<typename T::second_type>(&position_->value())};
  }
  iterator& operator++() noexcept { return *this = iterator(position_ + 1); }
  iterator operator++(int) noexcept { return std::exchange(*this, iterator(position_ + 1)); }
  bool operator==(const iterator&) const = default;

private:
  const Position* position_ = nullptr;
};

} // namespace internal

/// A struct of the API. It is false if the field that it came from is missing.
class view {
public:
  view() = default;
  view(const json::object& document) noexcept : document_(&document) {}
  view(const json::object* document) noexcept : document_(document) {}
  /// A template, so that `{{"key", value}}` does not compile: it would become an array, and the view would be empty.
  template <std::same_as<json::value> Value> view(const Value& document) noexcept : document_(document.if_object()) {}
  view(const json::value* document) noexcept : document_(document ? document->if_object() : nullptr) {}

  explicit operator bool() const noexcept { return document_ != nullptr; }
  /// For code that does not depend on the type: copying, comparing and hashing.
  [[nodiscard]] const json::object& document() const noexcept {
    return document_ ? *document_ : internal::empty_object();
  }

protected:
  [[nodiscard]] const json::value* field(std::string_view name) const noexcept;
  [[nodiscard]] std::string_view string_field(std::string_view name) const noexcept;
  [[nodiscard]] std::int64_t int_field(std::string_view name) const noexcept;
  [[nodiscard]] bool bool_field(std::string_view name) const noexcept;

private:
  const json::object* document_ = nullptr;
};

template <class T> class list_view {
public:
  using iterator = internal::iterator<T, json::value>;

  list_view() = default;
  list_view(const json::array& items) noexcept : items_(&items) {}
  list_view(const json::value* items) noexcept : items_(items ? items->if_array() : nullptr) {}

  [[nodiscard]] iterator begin() const noexcept { return iterator(items_ ? items_->begin() : nullptr); }
  [[nodiscard]] iterator end() const noexcept { return iterator(items_ ? items_->end() : nullptr); }
  [[nodiscard]] std::size_t size() const noexcept { return items_ ? items_->size() : 0; }
  [[nodiscard]] bool empty() const noexcept { return size() == 0; }
  /// Returns the zero value if `index` is out of range.
  T operator[](std::size_t index) const noexcept {
    return internal::read<T>(index < size() ? &(*items_)[index] : nullptr);
  }
  [[nodiscard]] bool contains(const T& wanted) const noexcept {
    for (const T item : *this)
      if (item == wanted) return true;
    return false;
  }
  /// Returns the first item that satisfies `predicate`, or an absent view.
  template <class Predicate> [[nodiscard]] T find_if(Predicate predicate) const {
    for (const T item : *this)
      if (predicate(item)) return item;
    return {};
  }
  [[nodiscard]] const json::array& document() const noexcept { return items_ ? *items_ : internal::empty_array(); }

private:
  const json::array* items_ = nullptr;
};

/// A map with string keys. Iteration yields pairs of a key and a value.
template <class T> class map_view : public view {
public:
  using view::view;
  using iterator = internal::iterator<std::pair<std::string_view, T>, json::key_value_pair>;

  [[nodiscard]] iterator begin() const noexcept { return iterator(document().begin()); }
  [[nodiscard]] iterator end() const noexcept { return iterator(document().end()); }
  [[nodiscard]] std::size_t size() const noexcept { return document().size(); }
  [[nodiscard]] bool empty() const noexcept { return document().empty(); }
  [[nodiscard]] bool contains(std::string_view key) const noexcept { return field(key) != nullptr; }
  /// Returns the zero value if the key is missing.
  T operator[](std::string_view key) const noexcept { return internal::read<T>(field(key)); }
  [[nodiscard]] std::optional<T> find(std::string_view key) const noexcept {
    const auto* value = field(key);
    return value ? std::optional(internal::read<T>(value)) : std::nullopt;
  }
};

using string_list = list_view<std::string_view>;
using string_map = map_view<std::string_view>;
using resource_list = map_view<quantity>;

/// A struct that has ObjectMeta. These shortcuts have the same meaning as those of `object`.
class object_view : public view {
public:
  using view::view;
  object_view(const object& whole) : view(whole.body()) {}

  [[nodiscard]] std::string_view name() const noexcept;
  [[nodiscard]] std::string_view ns() const noexcept;
  [[nodiscard]] std::string_view uid() const noexcept;
  [[nodiscard]] object_key key() const;
  [[nodiscard]] std::int64_t generation() const noexcept;
  [[nodiscard]] bool deleting() const noexcept;
  [[nodiscard]] string_map labels() const noexcept;
  [[nodiscard]] string_map annotations() const noexcept;
};

} // namespace troupe::api

template <class T> inline constexpr bool std::ranges::enable_borrowed_range<troupe::api::list_view<T>> = true;
template <class T> inline constexpr bool std::ranges::enable_borrowed_range<troupe::api::map_view<T>> = true;
