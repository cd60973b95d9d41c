#include "policies/api/cli/tab_writer.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>

namespace troupe::policies::kubectl {

namespace {

std::string_view colour_of_state(const std::string& state) {
  if (contains({"Running", "Ready", "Active", "Bound", "Complete", "Completed", "Succeeded", "Available"}, state))
    return "32";
  for (const auto* bad : {"Err", "BackOff", "Fail", "NotReady", "OOM", "Evicted", "Invalid", "Lost", "Unknown"})
    if (has(state, bad)) return "31";
  return "33";
}

} // namespace

std::string tab_writer::aligned(std::string_view text) {
  std::vector<words> lines;
  std::size_t columns = 0;
  for (const auto& line : split(text, '\n')) {
    lines.push_back(split(line, '\t'));
    columns = std::max(columns, lines.back().size());
  }
  remembered.resize(std::max(remembered.size(), columns));
  for (std::size_t column = 0; column + 1 < columns; ++column)
    for (std::size_t first = 0; first < lines.size(); ++first) {
      auto width = std::max(width_min, remembered[column]), end = first;
      for (; end < lines.size() && column + 1 < lines[end].size(); ++end)
        width = std::max(width, text::count_characters(lines[end][column]) + padding);
      if (remembers) remembered[column] = width;
      for (; first < end; ++first)
        lines[first][column].append(width - text::count_characters(lines[first][column]), ' ');
    }
  words out;
  for (const auto& line : lines)
    out.push_back(join(line, ""));
  return join(out, "\n");
}

std::string aligned_description(std::string_view text) { return tab_writer{0, 2, false}.aligned(text); }

std::string coloured_table(std::string_view table) {
  auto lines = split(table, '\n');
  if (lines.empty() || lines[0].empty() || upper(lines[0]) != lines[0]) return std::string(table);
  const auto before = lines[0].find(" STATUS ");
  for (std::size_t i = 1; i < lines.size() && before != std::string::npos; ++i) {
    auto& line = lines[i];
    if (line.size() <= before + 1 || line[before] != ' ') continue;
    const auto state = cut(line.substr(before + 1), " ").first;
    line.replace(before + 1, state.size(), fmt::format("\x1b[{}m{}\x1b[0m", colour_of_state(state), state));
  }
  lines[0] = "\x1b[1m" + lines[0] + "\x1b[0m";
  return join(lines, "\n");
}

} // namespace troupe::policies::kubectl
