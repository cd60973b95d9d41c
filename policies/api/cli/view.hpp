#pragma once
#include "policies/api/json.hpp"
#include <fmt/format.h>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// What the command-line client decides and prints, without input or output.
namespace troupe::policies::kubectl {

namespace json = boost::json;

/// Reads a document of any type: what is missing is empty, zero or false. Lives as long as the document.
class view {
public:
  view() = default;
  view(const json::value& value) : value_(&value) {} // NOLINT(google-explicit-constructor)

  /// By member names with dots between them: "spec.template.spec".
  [[nodiscard]] view operator[](std::string_view path) const;
  /// By one name, which may have dots.
  [[nodiscard]] view member(std::string_view name) const;
  [[nodiscard]] view item(std::size_t index) const;
  /// The first item whose member has that text.
  [[nodiscard]] view item_with(std::string_view name, std::string_view text) const;
  [[nodiscard]] std::vector<view> items() const;
  /// In the order of their names.
  [[nodiscard]] std::vector<std::pair<std::string, view>> members() const;
  [[nodiscard]] std::vector<std::string> texts() const;

  /// It is there and not null.
  explicit operator bool() const { return value_ != nullptr && !value_->is_null(); }
  /// Number of items or members.
  [[nodiscard]] std::size_t size() const;
  /// A string as it is, anything else as JSON; `otherwise` for what is missing or an empty string.
  [[nodiscard]] std::string text(std::string_view otherwise = {}) const;
  [[nodiscard]] std::int64_t number(std::int64_t otherwise = 0) const;
  [[nodiscard]] bool truth() const { return value_ != nullptr && value_->is_bool() && value_->get_bool(); }
  /// Null for what is missing.
  [[nodiscard]] const json::value& value() const;
  bool operator==(std::string_view other) const { return text() == other; }

private:
  const json::value* value_ = nullptr;
};

/// The member at a path with dots, made on the way.
json::value& place(json::value& root, std::string_view path);
json::object& object_place(json::value& root, std::string_view path);
json::array& array_place(json::value& root, std::string_view path);
void erase(json::value& root, std::string_view path);
[[nodiscard]] json::array array_of(const std::vector<std::string>& texts);

struct json_style {
  int indent = 0;     ///< 0: on one line
  bool sorted = true; ///< as Go writes maps; else in the document's order, as it writes structs
};
/// As Go's encoder writes it, which escapes `<`, `>` and `&`.
[[nodiscard]] std::string go_json(const json::value& value, json_style style = {});
/// Throws a `failure` for what is no JSON.
[[nodiscard]] json::value parse_json(std::string_view text);

} // namespace troupe::policies::kubectl

template <> struct fmt::formatter<troupe::policies::kubectl::view> : fmt::formatter<fmt::string_view> {
  auto format(const troupe::policies::kubectl::view& shown, fmt::format_context& to) const {
    return fmt::formatter<fmt::string_view>::format(shown.text(), to);
  }
};
