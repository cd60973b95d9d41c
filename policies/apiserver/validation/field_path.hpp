#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::policies::validation {

/// Where in a document a rule looks, as in `spec.containers[0].image`. It costs nothing until a complaint needs its
/// text: each part only points to its parent, so a path must not outlive the path that it was made from.
class field_path {
public:
  /// `names` may have dots: "spec.template".
  explicit constexpr field_path(std::string_view names = {}) noexcept : names_(names) {}

  [[nodiscard]] constexpr field_path operator/(std::string_view names) const& noexcept { return {*this, names, none}; }
  [[nodiscard]] constexpr field_path operator[](std::size_t index) const& noexcept { return {*this, {}, index}; }
  /// Member of a map: `limits[cpu]`.
  [[nodiscard]] constexpr field_path key(std::string_view name) const& noexcept { return {*this, name, map_key}; }

  // A path that is made from a temporary would point to nothing.
  field_path operator/(std::string_view) const&& = delete;
  field_path operator[](std::size_t) const&& = delete;
  field_path key(std::string_view) const&& = delete;

  [[nodiscard]] std::string text() const;
  /// The position of a list item.
  [[nodiscard]] constexpr std::size_t index() const noexcept {
    return depth_ ? steps_[depth_ - 1] & ~item_bit : index_;
  }

private:
  friend class any_field;

  /// tools/tables/views.py checks that no API type is nested deeper.
  static constexpr std::size_t depth_max = 19;
  static constexpr std::uint32_t item_bit = 1U << 31;
  static constexpr std::size_t none = static_cast<std::size_t>(-1), map_key = static_cast<std::size_t>(-2);
  constexpr field_path(const field_path& parent, std::string_view names, std::size_t index) noexcept
      : parent_(&parent), names_(names), index_(index) {}

  const field_path* parent_ = nullptr;
  std::string_view names_;
  std::size_t index_ = none;
  /// Field views append their steps by value: the ID of a name, or a list index with `item_bit`.
  std::array<std::uint32_t, depth_max> steps_{};
  std::uint32_t depth_ = 0;
};

inline constexpr field_path spec_at("spec"), status_at("status");

} // namespace troupe::policies::validation
