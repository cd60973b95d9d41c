#pragma once
#include "policies/api/cel/syntax.hpp"

namespace troupe::policies::cel {

/// Macros are expanded. The tree is 250 nodes high at most, so that it may be walked by recursion. Throws the first
/// `diagnostic`.
[[nodiscard]] node_ptr parse(std::string_view source);

/// `a.b.c` for a name with selections behind it; empty for anything else.
[[nodiscard]] std::string qualified_name(const node& n);

} // namespace troupe::policies::cel
