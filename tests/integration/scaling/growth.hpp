#pragma once
#include "policies/api/schema/registry.hpp"
#include <string>
#include <vector>

/// Builds API objects in which one list or map has any number of items, from the schema alone.
namespace troupe::policies::scaling {

namespace json = api::json;

/// A list or map of a built-in type.
struct site {
  const schema::descriptor* type;
  std::vector<const schema::field_info*> path; ///< Lists on the way are entered at their first item.
  std::string name;                            ///< For example "Pod.spec.containers.env".
};

/// Every list and map of every stored type. A recursive type is entered once.
[[nodiscard]] std::vector<site> all_sites();

enum class filling {
  distinct, ///< Different items with their required fields, valid where a guess from the field name suffices.
  repeated, ///< The same item every time, with every scalar field set.
  faulty,   ///< Different items with every scalar field set and invalid names.
};

/// A small object of the type, named "a" in the namespace "a". It is valid for the kinds that controllers read.
[[nodiscard]] json::object sample_of(const schema::descriptor& type);

/// Replaces the list or map at `where` with `count` items.
void grow(json::object& body, const site& where, filling items, std::size_t count);

} // namespace troupe::policies::scaling
