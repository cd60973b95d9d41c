#pragma once
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::schema {

/// A byte as Go's JSON scanner shows it: `'x'`, `'\n'`, `'"'`.
[[nodiscard]] std::string go_quote_byte(char c);
/// strconv.Quote: `"a\"b\n"`.
[[nodiscard]] std::string go_quote(std::string_view text);

/// Checks the layout RFC 3339, with six fractional digits if `micro`. The errors are those of Go's `time.Parse`.
[[nodiscard]] error_or<> check_go_time(std::string_view text, bool micro);

/// The error of `resource.ParseQuantity` for a text that is no quantity.
[[nodiscard]] std::string_view go_quantity_error(std::string_view text) noexcept;

/// `summarizeData` of kube-apiserver: the beginning of a body that could not be read.
[[nodiscard]] std::string summarize_body(std::string_view bytes);

} // namespace troupe::policies::schema
