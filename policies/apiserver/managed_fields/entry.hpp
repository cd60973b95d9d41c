#pragma once
#include "policies/api/json.hpp"
#include <string_view>

namespace troupe::policies::managed_fields {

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
