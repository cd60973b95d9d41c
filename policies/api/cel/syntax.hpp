#pragma once
#include "policies/api/cel/cel.hpp"
#include "policies/api/cel/pattern.hpp"
#include "policies/api/cel/value.hpp"

namespace troupe::policies::cel {

struct overload;

/// Children are named in brackets.
enum class node_kind : std::uint8_t {
  literal,
  name, ///< the checker makes it a global, a local or a literal
  global,
  local,
  select,      ///< (operand)
  presence,    ///< (operand): `has(operand.name)`
  call,        ///< (the receiver, if any, and the arguments); operators have names as `_+_`
  conjunction, ///< (two terms or more)
  disjunction,
  conditional, ///< (condition, then, else)
  list,        ///< (elements)
  map,         ///< (keys and values in turn)
  object,      ///< (names, as literals, and values in turn)
  loop,        ///< (range, a filter if there are three, body)
};

/// The macros that bind variables. Those of optionals loop over one value or none.
enum class loop_kind : std::uint8_t {
  all,
  exists,
  exists_one,
  filter,
  to_list,
  to_map,
  to_entries,
  sort_by,
  optional_map,
  optional_flat_map
};

struct node;
using node_ptr = std::unique_ptr<node>;

struct node {
  node_kind what = node_kind::literal;
  loop_kind loop = loop_kind::all;
  bool has_receiver = false;
  bool optional_select = false; ///< `operand.?name`
  bool optional_entry = false;  ///< `[?this]`, `{key: ?this}`
  std::uint16_t height = 1;
  std::uint32_t offset = 0;
  std::string name; ///< of a variable, field, function or type; the content of a literal
  std::vector<node_ptr> children;
  std::vector<std::string> loop_variables;
  value constant;

  // What the checker finds.
  type_ptr type;
  std::size_t slot = 0; ///< of a variable, or of the first one of a loop
  std::vector<const overload*> overloads;
  std::optional<pattern> regex;     ///< the second argument, where it is a literal
  std::vector<value> constant_list; ///< what `constant` points to, in a list of literals
};

struct program::body {
  node_ptr root;
  std::vector<variable> globals; ///< those that are used, by slot
  std::size_t local_count = 0;
  std::uint64_t max_cost = 0;
};

} // namespace troupe::policies::cel
