#include "policies/api/cel/diagnostics.hpp"
#include "policies/api/cel/text.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

std::string described(std::string_view source, const diagnostic& found) {
  constexpr std::size_t shown_line_max = 16384;
  if (found.offset == nowhere) return "ERROR: <input>:-1:0: " + found.message;
  const auto before = source.substr(0, found.offset);
  const auto begin = before.rfind('\n') + 1;
  const auto line = source.substr(begin, source.find('\n', begin) - begin);
  const auto left = before.substr(begin);
  auto out = fmt::format("ERROR: <input>:{}:{}: {}", std::count(before.begin(), before.end(), '\n') + 1,
                         count_characters(left) + 1, found.message);
  if (source.empty() || line.size() > shown_line_max) return out;
  out += fmt::format("\n | {}\n | ", line);
  // Wide marks below what is not ASCII, which is often wide itself.
  for (char c : left)
    if (!is_continuation(c)) out += c & 0x80 ? "\uFF0E" : ".";
  return out + (left.size() < line.size() && line[left.size()] & 0x80 ? "\uFF3E" : "^");
}

} // namespace

std::string describe(std::string_view source, std::vector<diagnostic> found) {
  std::stable_sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.offset < b.offset; });
  std::string out;
  for (const auto& each : found) {
    if (!out.empty()) out += '\n';
    out += described(source, each);
  }
  return out;
}

} // namespace troupe::policies::cel
