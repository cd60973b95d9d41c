#pragma once
#include "policies/text/encoding.hpp"
#include <string>
#include <string_view>

namespace troupe::text {

/// Escapes a path for a command that the user will paste into a shell. It uses backslashes, because messages put
/// quotes around whole commands.
[[nodiscard]] inline std::string shell_word(std::string_view text) {
  constexpr std::string_view special = " \t\\'\"`$&|;<>()[]{}*?!#~";
  return text::escape_characters(text, special);
}

} // namespace troupe::text
