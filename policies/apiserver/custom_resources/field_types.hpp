#pragma once
#include "policies/api/schema/type.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include <deque>

namespace troupe::policies::custom_resources {

/// A schema in the form of the tables of built-in types, as far as server-side apply asks them. Views the schema.
class field_types {
public:
  explicit field_types(const structural& root) : root_(record_of(root)) {}
  field_types(const field_types&) = delete;
  field_types& operator=(const field_types&) = delete;

  [[nodiscard]] const schema::type_info& root() const noexcept { return root_; }

private:
  const schema::type_info& record_of(const structural& of);
  schema::field_info field_of(const structural& of);
  const schema::value_info* element_of(const structural* of);

  // These point to each other.
  std::deque<schema::type_info> types_;
  std::deque<std::vector<schema::field_info>> fields_;
  std::deque<schema::field_info> marks_;
  std::deque<schema::value_info> elements_;
  std::deque<std::string> defaults_;
  const schema::type_info& root_;
};

} // namespace troupe::policies::custom_resources
