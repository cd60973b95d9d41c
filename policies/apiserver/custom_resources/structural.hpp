#pragma once
#include "policies/api/cel/cel.hpp"
#include "policies/api/cel/pattern.hpp"
#include "policies/api/json.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/text/error.hpp"
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Types that users define: what a CustomResourceDefinition may say, and what follows from it for objects.
namespace troupe::policies::custom_resources {

namespace json = api::json;

enum class json_type : std::uint8_t { any, object, array, string, integer, number, boolean };

/// One entry of `x-kubernetes-validations`.
struct cel_rule {
  const json::object* source;
  error_or<cel::program> test;
  std::optional<error_or<cel::program>> message{}; ///< of `messageExpression`
};

template <class Number> struct bounds {
  std::optional<Number> least, most;
};

/// One level of a structural schema, read once for the many objects that meet it. Views the schema's document.
struct structural {
  const json::object* source = nullptr;
  std::string_view name; ///< of a property
  json_type type = json_type::any;
  bool nullable = false, int_or_string = false;
  bool keeps_unknown = false; ///< `x-kubernetes-preserve-unknown-fields`, or `additionalProperties: true`
  bool is_resource = false;   ///< has apiVersion, kind and metadata: the root, and what is embedded
  const json::value* default_value = nullptr;

  std::vector<structural> properties; ///< by name
  std::unique_ptr<structural> additional, items;
  cel::list_type list = cel::list_type::atomic;
  std::vector<std::string_view> keys; ///< of a list of type map

  const json::array *allowed = nullptr, *required = nullptr;
  bounds<double> range;
  bounds<std::int64_t> length, item_count, property_count;
  std::optional<double> multiple_of;
  std::string_view format;
  std::optional<error_or<cel::pattern>> pattern;
  std::vector<structural> all_of, any_of, one_of;
  std::unique_ptr<structural> negated;

  std::vector<cel_rule> rules; ///< filled by `compile_rules`
  bool has_rules = false;      ///< here or below

  /// Null pointer if there is none of that name.
  [[nodiscard]] const structural* property(std::string_view key) const noexcept;
  /// That, or else the schema of all values of a map.
  [[nodiscard]] const structural* member(std::string_view key) const noexcept;
  /// Of a list: a text that two items have in common if and only if they are the same entry.
  [[nodiscard]] std::string identity_of(const json::value& item) const;
};

/// Takes any schema, also one that is not structural; `document` must outlive the result.
[[nodiscard]] structural read_schema(const json::object& document);

/// Names of a path as `.spec.ports['a.b']`. With a schema, each must be one of its fields; `found` is the last one
/// then.
struct member_path {
  std::vector<std::string> names;
  const structural* found = nullptr;
};
[[nodiscard]] error_or<member_path> parse_member_path(std::string_view text, const structural* schema = nullptr);

/// Compiles the rules of `x-kubernetes-validations` at all levels, each for the type that the schema has there.
/// A compile error is stored with its rule.
void compile_rules(structural& root);

/// How many values of this schema fit into one request.
[[nodiscard]] std::uint64_t most_in_a_request(const structural& of);

/// Takes out what the schema does not have, and nulls where there may be none, and reads all metadata as built-in
/// types do. `strict_errors` name the fields that were unknown. Fails where metadata has the wrong shape.
[[nodiscard]] error_or<schema::conformed> prune(json::object body, const structural& root);
/// Whether a value that is no whole object would lose a field.
[[nodiscard]] bool has_unknown_fields(json::value value, const structural& of);

inline constexpr std::size_t defaults_bytes_max = 3 << 20;

/// Fills in the defaults of what is missing, or null where it may not be. The defaults of list items multiply, so
/// it stops and returns false when they have added more than `defaults_bytes_max`.
[[nodiscard]] bool set_defaults(json::object& body, const structural& root);

/// Whether an object from the store is as `prune` and `set_defaults` would leave it. It is, unless the schema has
/// changed since it was written.
[[nodiscard]] bool is_settled(const json::object& body, const structural& root);

/// `80.0`, as Python writes a number that was computed.
[[nodiscard]] bool is_whole_double(const json::value& value) noexcept;
/// Makes integers of those: clients in Go cannot read them into a field of an integer type.
void make_integers(json::object& body);

} // namespace troupe::policies::custom_resources
