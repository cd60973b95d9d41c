#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/type.hpp"
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace troupe::policies::managed_fields {

namespace json = api::json;
namespace schema = policies::schema;

/// What a value consists of, as far as its parts can have owners of their own.
struct shape {
  enum class form : std::uint8_t {
    scalar, ///< also what is opaque
    record, ///< members with types of their own
    map,    ///< members of one type
    list,
    free, ///< whatever the value is: maps have parts, lists are atomic
  };
  form is = form::free;
  bool atomic = false;                         ///< one owner for all that is inside
  const schema::type_info* type = nullptr;     ///< of a record
  const schema::value_info* element = nullptr; ///< of a map or list; null: free
  std::span<const std::string_view> keys{};    ///< of a list; with none, a list that is not atomic is a set
  schema::value_kind scalar = schema::value_kind::any;

  [[nodiscard]] static shape of(const schema::type_info& type) noexcept;
  [[nodiscard]] static shape of(const schema::field_info& field) noexcept;

  /// The shape of this value where the type leaves it free.
  [[nodiscard]] shape seen_in(const json::value& value) const noexcept;
  /// Of the member with that name.
  [[nodiscard]] shape member(std::string_view name) const noexcept;
  [[nodiscard]] shape item() const noexcept;
  /// Whether it is a record with such a member.
  [[nodiscard]] bool declares(std::string_view name) const noexcept;
  [[nodiscard]] bool is_leaf() const noexcept { return is == form::scalar || atomic; }

  /// The element of an item of this list, which is a set or has keys. Empty where the item has none of the keys and
  /// they have no defaults, or cannot be in a set.
  [[nodiscard]] std::string element_of(const json::value& entry) const;

private:
  [[nodiscard]] static shape of_value(const schema::value_info& value) noexcept;
  /// Null where there is none.
  [[nodiscard]] json::value key_default(std::string_view key) const;
};

/// What keeps a configuration from being applied to that type: unknown fields, values of other types, items without
/// keys or with the same ones. In Kubernetes' words; empty if it is well-formed.
[[nodiscard]] std::string complaints_about(const json::value& config, const shape& type);

} // namespace troupe::policies::managed_fields
