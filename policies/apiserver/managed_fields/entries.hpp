#pragma once
#include "policies/api/json.hpp"
#include "policies/apiserver/managed_fields/owners.hpp"
#include <map>
#include <optional>
#include <string>
#include <string_view>

/// The members of `metadata.managedFields`.
namespace troupe::policies::managed_fields {

/// All owners of an object, with what their entries say besides.
struct register_of_owners {
  owners managers; ///< by `identifier`
  std::map<std::string, std::string> times;
};

/// Tells managers apart: the name, the operation, the subresource, and the version unless they apply. JSON.
[[nodiscard]] std::string identifier(std::string_view manager, bool applies, std::string_view version,
                                     std::string_view subresource);
[[nodiscard]] std::string identifier(const json::object& entry);

/// Empty if one of the entries is not well-formed.
[[nodiscard]] std::optional<register_of_owners> read_entries(const json::array& entries);
[[nodiscard]] json::array write_entries(const register_of_owners& all);

/// Appliers first, then by time and name.
void sort_entries(json::array& entries);

/// The text of the entry's fields, which documents hold instead of the object that clients see.
[[nodiscard]] json::string& fields_text_of(json::object& entry);

/// Joins the oldest entries of updates until there are not more than ten, as far as their versions allow.
void limit_entries(json::array& entries);

namespace json = api::json;

/// What a member of `metadata.managedFields` says beside its fields.
struct entry_head {
  std::string_view manager;
  bool applies = false;
  std::string_view version, subresource, time; ///< the last two may be empty
};

/// `fields` is the text of the set.
[[nodiscard]] json::object compose_entry(const entry_head& head, std::string_view fields);

} // namespace troupe::policies::managed_fields
