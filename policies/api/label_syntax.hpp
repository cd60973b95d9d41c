#pragma once
#include <string>
#include <string_view>

namespace troupe::api {

/// Text in double quotes with escapes, as error texts show a string value (Go's %q for printable text).
[[nodiscard]] std::string quote_string(std::string_view text);

} // namespace troupe::api
