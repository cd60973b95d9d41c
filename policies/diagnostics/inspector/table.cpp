#include "policies/diagnostics/inspector/table.hpp"
#include "policies/diagnostics/inspector/actor_details.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <iterator>
#include <map>
#include <set>
#include <tuple>

namespace troupe::policies::inspection {

namespace {

std::string scaled(double value, std::string_view unit) {
  return value < 9.95 ? fmt::format("{:.1f}{}", value, unit) : fmt::format("{:.0f}{}", value, unit);
}

std::vector<std::string> numbers(const actor_row& r) {
  auto& a = r.actor;
  auto error = short_line(a.last_error);
  return {std::to_string(a.mailbox),
          fmt::format("{:.1f}", r.per_second),
          fmt::format("{:.1f}%", r.busy * 100),
          duration_cell(a.p50_ns),
          duration_cell(a.p99_ns),
          std::to_string(a.restarts),
          short_duration(a.age_ns),
          error.empty() ? "-" : error};
}

std::string name_cell(const actor_sample& a) { return (a.paused ? "PAUSED " : "") + a.shown_name(); }

std::string roles_of(const actor_sample& a) { return a.roles.empty() ? "-" : text::join(a.roles, ","); }

/// Code points: none that is drawn here is wider than one column.
std::size_t width(std::string_view text) { return text::count_characters(text); }

constexpr std::size_t gap = 2; ///< between columns
constexpr std::size_t top_name_width = 20; ///< Enough to recognize an actor or a message type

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

std::string unfinished_cell(const actor_sample& a) {
  if (std::max(a.running_ns, a.waiting_ns) < 1'000'000) return "-";
  return a.running_ns >= a.waiting_ns ? "run " + short_duration(a.running_ns) : "wait " + short_duration(a.waiting_ns);
}

/// The first columns of both tables of `top`. They differ only in what `count` is.
std::vector<std::string> timing_cells(const actor_row& r, std::uint64_t count) {
  const auto times = r.timing();
  return {r.node_name,
          std::to_string(r.actor.id),
          name_cell(r.actor),
          std::to_string(count),
          fmt::format("{:.1f}", r.per_second),
          fmt::format("{:.1f}%", r.busy * 100),
          duration_cell(times.queue_p50_ns),
          duration_cell(times.queue_p99_ns),
          duration_cell(times.handler_p50_ns),
          duration_cell(times.handler_p99_ns),
          unfinished_cell(r.actor)};
}

/// With few messages, the 99th percentile is the maximum, so one late disk sync would look like a slow disk.
bool has_only_spikes(const actor_row& r) {
  const auto& a = r.actor;
  const auto mean_ns = a.recent.busy_ns / std::max<std::uint64_t>(a.recent.count, 1);
  return std::max<std::uint64_t>({a.recent.handler_p50_ns, a.recent.queue_p50_ns, mean_ns, a.waiting_ns,
                                  a.running_ns}) < slow_delay_ns;
}

std::string slowness_text(const actor_row& r) {
  const auto& a = r.actor;
  if (a.running_ns == r.delay_ns())
    return fmt::format("a handler has run for {}: {}", short_duration(a.running_ns), short_line(a.running_type));
  if (a.waiting_ns == r.delay_ns())
    return fmt::format("a message has waited for {} ({} in the mailbox)", short_duration(a.waiting_ns), a.mailbox);
  return fmt::format("handler p50 {}, p99 {}; queue p99 {}", short_duration(a.recent.handler_p50_ns),
                     short_duration(a.recent.handler_p99_ns), short_duration(a.recent.queue_p99_ns));
}

void drop_minor_columns(cells& rows, std::size_t columns, sort_key sorted_by) {
  for (const std::string_view title : {"AGE", "RESTARTS", "QUEUE50", "SLOWEST TYPE", "P50", "COUNT"}) {
    const auto widths = widths_of(rows);
    std::size_t needed = rows[0].back() == "TYPE" ? top_name_width : 0;
    for (std::size_t i = 0; i + 1 < widths.size(); ++i)
      needed += (rows[0][i] == "ACTOR" ? std::min(widths[i], top_name_width) : widths[i]) + gap;
    if (needed <= columns + gap) return;
    const auto position = std::find(rows[0].begin(), rows[0].end(), title) - rows[0].begin();
    if (position == std::ssize(rows[0]) || (title == "AGE" && sorted_by == sort_key::age) ||
        (title == "RESTARTS" && sorted_by == sort_key::restarts))
      continue;
    for (auto& row : rows) row.erase(row.begin() + position);
  }
}

} // namespace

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

std::string duration_cell(std::uint64_t ns) { return ns == 0 ? "-" : short_duration(ns); }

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
  constexpr std::size_t type_width = 28;
  cells out{{"NODE", "ID", "ACTOR", "MAIL", "MSG/S", "BUSY", "QUEUE50", "QUEUE99", "P50", "P99", "NOW", "SLOWEST TYPE",
             "RESTARTS", "AGE", "LAST ERROR"}};
  for (auto& r : rows) {
    auto& a = r.actor;
    auto& line = out.emplace_back(timing_cells(r, a.mailbox));
    line.push_back(a.slowest_type.empty() ? "-" : shortened(short_line(a.slowest_type), type_width));
    line.push_back(std::to_string(a.restarts));
    line.push_back(short_duration(a.age_ns));
    line.push_back(a.last_error.empty() ? "-" : short_line(a.last_error));
  }
  return out;
}

cells type_table(const std::vector<actor_row>& rows) {
  cells out{{"NODE", "ID", "ACTOR", "COUNT", "MSG/S", "BUSY", "QUEUE50", "QUEUE99", "P50", "P99", "NOW", "TYPE"}};
  for (auto& r : rows) out.emplace_back(timing_cells(r, r.actor.recent.count)).push_back(short_line(r.type));
  return out;
}

std::string slow_actors_text(std::vector<actor_row> rows) {
  constexpr std::size_t slowest_listed = 3;
  if (std::ranges::none_of(rows, [](const actor_row& r) { return r.window_ns > 0; })) return {};
  std::erase_if(rows, [](const actor_row& r) { return !r.is_slow(); });
  if (rows.empty()) return "No actor is unusually slow. For slow webhooks, run 'troupe inspect request'.\n";
  sort_rows(rows, sort_key::delay);
  std::vector<actor_row> spikes;
  std::ranges::copy_if(rows, std::back_inserter(spikes), has_only_spikes);
  std::erase_if(rows, has_only_spikes);
  rows.insert(rows.end(), spikes.begin(), spikes.end());
  std::string out;
  for (std::size_t i = 0; i < std::min(rows.size(), slowest_listed); ++i)
    out += fmt::format("{} {}{} on {}: {}\n", has_only_spikes(rows[i]) ? "spike" : "SLOW",
                       short_line(name_cell(rows[i].actor)), rows[i].actor.name == "log_writer" ? " (disk)" : "",
                       rows[i].node_name, slowness_text(rows[i]));
  if (rows.size() > slowest_listed) out += fmt::format("... and {} more\n", rows.size() - slowest_listed);
  return out;
}

std::string actor_activity_text(const api::json::object& response) {
  const auto details = api::decode_document<actor_details>(response);
  const actor_row whole{.actor = details.actor, .window_ns = details.window_ns};
  if (whole.window_ns == 0) return "This node's version does not support recent timings.\n";
  auto types = type_table(rows_by_type({whole}));
  for (auto& line : types) line.erase(line.begin(), line.begin() + 3); // All rows are of the same actor.
  cells messages{{"AGO", "QUEUE", "HANDLER", "SENDER", "TYPE"}};
  for (const auto& message : details.last_messages) {
    auto sender = message.sender_name;
    if (!message.sender_node.empty()) sender += fmt::format(" ({}) on {}", message.sender, message.sender_node);
    messages.push_back({duration_cell(message.age_ns), duration_cell(message.queue_ns),
                        duration_cell(message.handler_ns), short_line(sender), short_line(message.type)});
  }
  return fmt::format("Messages of the last {}:\n{}\nLast messages:\n{}", short_duration(whole.window_ns),
                     rendered(types), rendered(messages));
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

void fit_top(cells& rows, std::size_t columns, sort_key sorted_by) {
  if (rows.empty()) return;
  drop_minor_columns(rows, columns, sorted_by);
  auto widths = widths_of(rows);
  std::size_t all = rows[0].back() == "TYPE" ? top_name_width : 0;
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
