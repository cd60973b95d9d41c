#pragma once
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

/// The rules that make a stored document read back as it was written.
namespace troupe::api {

/// Parses JSON that Troupe wrote, and returns null if it is malformed. Unlike `json::parse`, it rounds numbers
/// correctly and accepts deep nesting. It also repairs the invalid UTF-8, NaN and infinities of earlier releases.
[[nodiscard]] json::value parse_stored(std::string_view text, const json::storage_ptr& memory = {});

/// Fails if some host could not read `document` back. `before` is its stored version, or null.
[[nodiscard]] error_or<> check_storable(const json::object& document, const json::object* before);

/// Applies `text::valid_utf8` to all keys and strings.
void replace_invalid_utf8(json::object& document);

} // namespace troupe::api
