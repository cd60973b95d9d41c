#pragma once
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::managed_fields {

struct field_node;

/// A set of paths to fields, as a tree: its nodes are in the order of their elements, and none is empty.
struct field_set {
  std::vector<field_node> nodes;
  [[nodiscard]] bool empty() const noexcept;
  /// How many paths there are.
  [[nodiscard]] std::size_t size() const noexcept;
  [[nodiscard]] bool operator==(const field_set& other) const noexcept;
};

struct field_node {
  std::string element;
  bool member = false; ///< the path that ends here is in the set
  field_set below;
};

inline bool field_set::empty() const noexcept { return nodes.empty(); }

/// The node of a well-formed element; null if there is none.
[[nodiscard]] const field_node* find_node(const field_set& in, std::string_view element) noexcept;

/// Adds one path.
void insert(field_set& to, std::span<const std::string_view> path);
[[nodiscard]] bool contains(const field_set& in, std::span<const std::string_view> path) noexcept;

[[nodiscard]] field_set joined(const field_set& a, const field_set& b);
/// The union of many sets, in less time than joining them one by one.
[[nodiscard]] field_set joined(std::span<const field_set> all);
[[nodiscard]] field_set common(const field_set& a, const field_set& b);
/// The paths of `a` that `b` does not have; those below a path of `b` stay.
[[nodiscard]] field_set without(const field_set& a, const field_set& b);
/// The paths of `a` that are not in `b` and not below a path of `b`.
[[nodiscard]] field_set without_parts(const field_set& a, const field_set& b);

/// All paths as messages show them: `.spec.containers[name="web"].image`.
[[nodiscard]] std::vector<std::string> shown_paths(const field_set& all);

/// Appends a node that may be out of order or empty; `put_in_order` comes after the last one.
void append(field_set& to, std::string element, bool member, field_set below);
void put_in_order(field_set& all);

// The form of field sets in `fieldsV1`: `{"f:spec":{".":{},"f:replicas":{}}}`, as compact JSON text.

[[nodiscard]] std::string to_text(const field_set& all);
/// Empty for a text that holds no field set. Elements of kinds that are not known are left out.
[[nodiscard]] std::optional<field_set> from_text(std::string_view text);

/// How many paths of `wanted` the set in `text` has. Much cheaper than reading the whole set.
[[nodiscard]] std::size_t count_common(std::string_view text, const field_set& wanted);

} // namespace troupe::policies::managed_fields
