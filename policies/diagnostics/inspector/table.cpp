#include "policies/diagnostics/inspector/table.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <map>
#include <set>
#include <tuple>

namespace troupe::policies::inspection {

namespace {

std::string scaled(double value, std::string_view unit) {
  return value < 9.95 ? fmt::format("{:.1f}{}", value, unit) : fmt::format("{:.0f}{}", value, unit);
}

/// What a terminal may be shown of a text of whatever origin: one line, without control characters, not too long.
std::string short_line(std::string_view text) {
  constexpr std::size_t bytes_max = 60;
  std::string out(text);
  if (out.size() > bytes_max) {
    auto end = bytes_max - 3;
    while (end > 0 && (static_cast<unsigned char>(out[end]) & 0xC0) == 0x80) --end; // Not within a code point.
    out = out.substr(0, end) + "...";
  }
  for (auto& c : out)
    if (static_cast<unsigned char>(c) < ' ' || c == 127) c = ' ';
  return out;
}

std::vector<std::string> numbers(const actor_row& r) {
  auto& a = r.actor;
  auto error = short_line(a.last_error);
  return {std::to_string(a.mailbox),
          fmt::format("{:.1f}", r.per_second),
          fmt::format("{:.1f}%", r.busy * 100),
          a.p50_ns == 0 ? "-" : short_duration(a.p50_ns),
          a.p99_ns == 0 ? "-" : short_duration(a.p99_ns),
          std::to_string(a.restarts),
          short_duration(a.age_ns),
          error.empty() ? "-" : error};
}

std::string name_cell(const actor_sample& a) { return (a.paused ? "PAUSED " : "") + a.shown_name(); }

std::string roles_of(const actor_sample& a) { return a.roles.empty() ? "-" : text::join(a.roles, ","); }

/// Code points: none that is drawn here is wider than one column.
std::size_t width(std::string_view text) { return text::count_characters(text); }

constexpr std::size_t gap = 2; ///< between columns

std::vector<std::size_t> widths_of(const cells& rows) {
  std::vector<std::size_t> widths;
  for (auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], width(row[i]));
  }
  return widths;
}

std::string shortened(std::string_view text, std::size_t columns) {
  if (width(text) <= columns) return std::string(text);
  std::size_t end = 0;
  for (std::size_t seen = 0; end < text.size(); ++end)
    if ((static_cast<unsigned char>(text[end]) & 0xC0) != 0x80 && ++seen == columns) break;
  return std::string(text.substr(0, end)) + "…";
}

} // namespace

std::string short_duration(std::uint64_t ns) {
  auto d = static_cast<double>(ns);
  if (ns < 1'000) return fmt::format("{}ns", ns);
  if (d < 999.5e3) return scaled(d / 1e3, "µs");
  if (d < 999.5e6) return scaled(d / 1e6, "ms");
  constexpr std::uint64_t second = 1'000'000'000, minute = 60 * second, hour = 60 * minute, day = 24 * hour;
  if (ns < 2 * minute) return scaled(d / 1e9, "s");
  if (ns < 2 * hour) return fmt::format("{}m", ns / minute);
  if (ns < 2 * day) return fmt::format("{}h", ns / hour);
  return fmt::format("{}d", ns / day);
}

std::string short_bytes(std::uint64_t bytes) {
  constexpr std::array<std::string_view, 5> units{"B", "Ki", "Mi", "Gi", "Ti"};
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; value >= 1024 && unit + 1 < units.size(); ++unit) value /= 1024;
  return unit == 0 ? fmt::format("{}B", bytes) : scaled(value, units[unit]);
}

cells tree_table(const std::vector<tree_row>& rows) {
  cells out{{"NODE", "ACTOR", "ID", "ROLE", "MAIL", "MSG/S", "BUSY", "P50", "P99", "RESTARTS", "AGE", "LAST ERROR"}};
  for (auto& r : rows) {
    auto& a = r.row.actor;
    std::vector<std::string> line{r.row.node_name, r.branch + name_cell(a), std::to_string(a.id), roles_of(a)};
    for (auto& n : numbers(r.row)) line.push_back(std::move(n));
    out.push_back(std::move(line));
  }
  return out;
}

cells top_table(const std::vector<actor_row>& rows) {
  cells out{{"NODE", "ID", "ACTOR", "MAIL", "MSG/S", "BUSY", "P50", "P99", "RESTARTS", "AGE", "LAST ERROR"}};
  for (auto& r : rows) {
    std::vector<std::string> line{r.node_name, std::to_string(r.actor.id), name_cell(r.actor)};
    for (auto& n : numbers(r)) line.push_back(std::move(n));
    out.push_back(std::move(line));
  }
  return out;
}

std::string short_name(std::string_view name, std::size_t columns) {
  constexpr std::size_t head_min = 4;
  auto slash = name.find('/');
  if (width(name) <= columns || slash == std::string_view::npos || columns < 2 * head_min + 1)
    return shortened(name, columns);
  auto tail = name.substr(slash + 1);
  auto head = columns - 1 - std::min(width(tail), columns - 1 - head_min);
  auto first = shortened(name.substr(0, slash), head);
  return first + "/" + shortened(tail, columns - 1 - width(first));
}

void fit_top(cells& rows, std::size_t columns) {
  auto widths = widths_of(rows);
  if (widths.empty()) return;
  std::size_t all = 0;
  for (std::size_t i = 0; i + 1 < widths.size(); ++i) all += widths[i] + gap;
  constexpr std::size_t node = 0, actor = 2, least = 10;
  for (auto names : {actor, node}) {
    if (all <= columns + gap || widths[names] <= least) continue;
    auto wanted = std::max(least, widths[names] - std::min(widths[names], all - gap - columns));
    all -= widths[names] - wanted;
    for (auto& row : rows) row[names] = short_name(row[names], wanted);
  }
}

void fit_tree(cells& rows, std::size_t columns) {
  constexpr std::size_t names_min = 26;
  const auto widths = widths_of(rows);
  std::size_t numbers_width = 0;
  for (std::size_t i = 1; i < widths.size(); ++i) numbers_width += gap + widths[i];
  for (auto& row : rows) row[0] = shortened(row[0], std::max(columns, numbers_width + names_min) - numbers_width);
}

std::string rendered(const cells& rows) {
  auto widths = widths_of(rows);
  std::string out;
  for (auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      out += row[i];
      if (i + 1 < row.size()) out.append(widths[i] + gap - width(row[i]), ' ');
    }
    out.erase(out.find_last_not_of(' ') + 1);
    out += "\n";
  }
  return out;
}

namespace {

using place = std::pair<std::uint64_t, std::uint64_t>; // node and actor

struct grower {
  std::vector<actor_row>& rows;
  std::map<place, std::vector<std::size_t>> children;
  std::vector<bool> done;
  std::vector<tree_row> out;

  void add(std::size_t index, const std::string& branch, const std::string& below) {
    if (done[index]) return;
    done[index] = true;
    place self{rows[index].node, rows[index].actor.id};
    out.push_back({branch, std::move(rows[index])});
    auto found = children.find(self);
    if (found == children.end()) return;
    for (std::size_t i = 0; i < found->second.size(); ++i) {
      bool last = i + 1 == found->second.size();
      add(found->second[i], below + (last ? "└─ " : "├─ "), below + (last ? "   " : "│  "));
    }
  }
};

} // namespace

std::vector<tree_row> tree_of(std::vector<actor_row> rows) {
  std::sort(rows.begin(), rows.end(),
            [](auto& a, auto& b) { return std::tie(a.node, a.actor.id) < std::tie(b.node, b.actor.id); });
  std::set<place> all;
  for (auto& r : rows) all.emplace(r.node, r.actor.id);
  grower g{.rows = rows, .children = {}, .done = std::vector<bool>(rows.size()), .out = {}};
  std::vector<std::size_t> roots;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    place parent{rows[i].node, rows[i].actor.parent};
    // A parent has a lower id than its children: anything else is an actor of another time, or no truth.
    if (rows[i].actor.parent < rows[i].actor.id && all.contains(parent)) g.children[parent].push_back(i);
    else roots.push_back(i);
  }
  for (auto i : roots) g.add(i, "", "");
  return std::move(g.out);
}

} // namespace troupe::policies::inspection
