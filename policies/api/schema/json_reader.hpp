#pragma once
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/document_tree.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::schema {

/// Reads one JSON text (RFC 8259) into a tree. The error is the text of Go's encoding/json:
/// `invalid character '}' looking for beginning of object key string`. Invalid UTF-8 in a string becomes U+FFFD.
[[nodiscard]] error_or<> read_json(std::string_view bytes, const decode_limits& limits, document_tree& into);

/// Reads a YAML document that is a JSON object, as most apply requests are, several times faster than libyaml. Returns
/// false and leaves the tree empty unless `read_yaml_text` would read the same values without errors or duplicates.
[[nodiscard]] bool read_json_as_yaml(std::string_view bytes, const decode_limits& limits, document_tree& into);

} // namespace troupe::policies::schema
