#include "policies/api/label_syntax.hpp"
#include "policies/text/encoding.hpp"

namespace troupe::api {

std::string quote_string(std::string_view text) { return '"' + text::backslash_escape(text, "\"\\\n\r\t") + '"'; }

} // namespace troupe::api
