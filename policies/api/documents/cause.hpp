#pragma once
#include "policies/api/documents/fault.hpp"
#include "policies/api/schema/decode.hpp"
#include <string_view>

namespace troupe::policies::documents {

/// Why a UTF-8 text is no YAML, in words for whoever wrote it: what can be seen in the line goes before what the parser
/// says, which often stumbles later.
[[nodiscard]] fault cause_of(std::string_view text, const schema::yaml_fault& found,
                             const schema::decode_limits& limits);

} // namespace troupe::policies::documents
