#pragma once
#include <charconv>
#include <cstdint>
#include <string_view>

/// For the kernel's files of text: lines and words from the front, numbers that are 0 where there is none.
namespace troupe::policies::metrics {

[[nodiscard]] inline std::string_view next_line(std::string_view& text) {
  auto end = text.find('\n');
  auto line = text.substr(0, end);
  text.remove_prefix(end == text.npos ? text.size() : end + 1);
  return line;
}

inline std::string_view next_word(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
  auto word = line.substr(0, line.find_first_of(" \t"));
  line.remove_prefix(word.size());
  return word;
}

[[nodiscard]] inline std::uint64_t number(std::string_view text) {
  std::uint64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

[[nodiscard]] inline double decimal(std::string_view text) {
  double out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

} // namespace troupe::policies::metrics
