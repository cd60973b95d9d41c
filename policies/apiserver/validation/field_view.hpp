#pragma once
#include "policies/apiserver/validation/fields.hpp"

// The bases of the field views in "policies/apiserver/fields/<group>_<version>.hpp", which tools/tables/views.py
// generates. A field view is a path together with the value at that path. It stays valid after the view that it came
// from is destroyed, so accessors can be chained.
namespace troupe::policies::validation {

class any_field : public field_path {
public:
  /// The root of a document.
  explicit any_field(const json::object& body) noexcept : object_(&body) {}
  /// These two copy `at`. If `at` points to a parent, that parent must outlive the view.
  any_field(const field_path& at, const json::object& object) noexcept : field_path(at), object_(&object) {}
  any_field(const field_path& at, const json::value* value) noexcept;
  /// For generated accessors. `id` is the position of `name` in the generated table of names.
  any_field(const any_field& parent, std::string_view name, std::uint32_t id) noexcept;
  any_field(const any_field& list, std::size_t index) noexcept;

  /// Whether the field exists and is not null.
  [[nodiscard]] bool is_set() const noexcept { return object_ || (value_ && !value_->is_null()); }
  /// Returns null if the field is missing, or if the view was constructed from a `json::object`.
  [[nodiscard]] const json::value* raw() const noexcept { return value_; }
  [[nodiscard]] const json::object* if_object() const noexcept { return object_; }
  [[nodiscard]] const json::array* if_array() const noexcept { return value_ ? value_->if_array() : nullptr; }

private:
  const json::value* value_ = nullptr;
  const json::object* object_ = nullptr;
};

template <class T> class scalar_field : public any_field {
public:
  using any_field::any_field;

  /// Returns the zero value if the field is missing or has another type.
  T operator*() const noexcept { return value_or({}); }
  /// Holds the value until the end of the expression.
  struct arrow {
    T value;
    const T* operator->() const noexcept { return &value; }
  };
  arrow operator->() const noexcept { return {**this}; }
  [[nodiscard]] T value_or(T fallback) const noexcept {
    return api::internal::read_optional<T>(raw()).value_or(fallback);
  }
  [[nodiscard]] bool empty() const noexcept { return (**this).empty(); }
  bool operator==(T other) const noexcept { return **this == other; }
};

using string_field = scalar_field<std::string_view>;
using int_field = scalar_field<std::int64_t>;
using bool_field = scalar_field<bool>;

/// A struct or a map. It is false unless the value is an object.
class object_field : public any_field {
public:
  using any_field::any_field;

  explicit operator bool() const noexcept { return if_object() != nullptr; }
  [[nodiscard]] const json::object& document() const noexcept { return if_object() ? *if_object() : no_object; }
};

/// Iteration over structs or strings skips items of another type, such as null.
template <class Item> class list_field : public any_field {
public:
  using any_field::any_field;

  struct iterator {
    const list_field* list;
    std::size_t index;

    Item operator*() const noexcept { return (*list)[index]; }
    void operator++() noexcept { index = list->next(index + 1); }
    bool operator==(const iterator&) const = default;
  };
  [[nodiscard]] iterator begin() const noexcept { return {this, next(0)}; }
  [[nodiscard]] iterator end() const noexcept { return {this, size()}; }
  [[nodiscard]] std::size_t size() const noexcept { return if_array() ? if_array()->size() : 0; }
  [[nodiscard]] bool empty() const noexcept { return size() == 0; }
  /// Returns a missing item if `index` is out of range.
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): The item is also that path.
  Item operator[](std::size_t index) const noexcept { return {*this, index}; }

private:
  static bool skipped(const json::value& item) noexcept {
    if (std::is_base_of_v<object_field, Item>) return !item.is_object();
    return std::is_same_v<Item, string_field> && !item.is_string();
  }
  [[nodiscard]] std::size_t next(std::size_t index) const noexcept {
    while (index < size() && skipped((*if_array())[index]))
      ++index;
    return index;
  }
};

/// Reads a field as another type that has the same members, such as an EphemeralContainer as a Container.
template <class Field> [[nodiscard]] Field field_cast(const any_field& from) noexcept {
  return from.raw() || !from.if_object() ? Field(from, from.raw()) : Field(from, *from.if_object());
}

} // namespace troupe::policies::validation
