#pragma once
#include "policies/api/cel/syntax.hpp"

namespace troupe::policies::cel {

/// The loop or test of presence that a call stands for, or the call itself. Throws a `diagnostic`.
[[nodiscard]] node_ptr expand_macro(node_ptr call);

} // namespace troupe::policies::cel
