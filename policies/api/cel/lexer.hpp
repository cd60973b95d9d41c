#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::cel {

enum class token_kind { end, symbol, name, int_number, uint_number, double_number, string, bytes };

struct token {
  token_kind kind; ///< `in`, `true`, `false` and `null` are symbols
  std::size_t offset;
  std::string_view text;
  std::string content; ///< of strings and bytes, without quotes and escapes
};

/// The last token is `end`. Throws a `diagnostic`.
[[nodiscard]] std::vector<token> tokenize(std::string_view source);
/// Whether no variable may have this name.
[[nodiscard]] bool is_reserved(std::string_view word) noexcept;

} // namespace troupe::policies::cel
