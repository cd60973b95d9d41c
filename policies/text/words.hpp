#pragma once
#include "policies/text/strings.hpp"
#include <cstdint>
#include <string_view>

/// For the kernel's files of text: lines and words from the front, numbers that are 0 where there is none.
namespace troupe::policies::metrics {

[[nodiscard]] inline std::string_view next_line(std::string_view& text) { return text::take_until(text, '\n'); }

inline std::string_view next_word(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
  auto word = line.substr(0, line.find_first_of(" \t"));
  line.remove_prefix(word.size());
  return word;
}

[[nodiscard]] inline std::uint64_t number(std::string_view text) { return text::leading_number<std::uint64_t>(text); }

[[nodiscard]] inline double decimal(std::string_view text) { return text::leading_number<double>(text); }

} // namespace troupe::policies::metrics
