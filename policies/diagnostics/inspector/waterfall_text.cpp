#include "policies/diagnostics/inspector/waterfall_text.hpp"
#include "policies/diagnostics/inspector/aligned_trace.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <map>

namespace troupe::policies::inspection {

namespace {

std::string trace_cell(const api::json::value& row, std::string_view key) {
  const auto value = api::string_at(row, {key});
  return value.empty() ? "-" : trace_label(value);
}

std::string trace_duration(std::int64_t ns) { return ns > 0 ? short_duration(static_cast<std::uint64_t>(ns)) : "0"; }

/// Scales a time to a number from 0 to `scale`. It rounds down, so that 100% means everything.
std::size_t scale_to_trace(std::int64_t ns, std::int64_t elapsed, std::size_t scale) {
  if (ns >= elapsed) return scale;
  if (ns <= 0) return 0;
  return static_cast<std::size_t>(static_cast<double>(scale) * static_cast<double>(ns) / static_cast<double>(elapsed));
}

std::string waterfall_bar(const api::json::value& row, std::int64_t elapsed, std::size_t size) {
  const auto first = std::min(scale_to_trace(api::int_at(row, {"startNs"}), elapsed, size), size - 1);
  const auto length = std::min(scale_to_trace(api::int_at(row, {"durationNs"}), elapsed, size), size - first);
  const bool critical = api::bool_at(row, {"critical"});
  std::string out(first, ' ');
  if (api::bool_at(row, {"milestone"}) && length == 0) return out + "◆";
  if (length == 0) return out + (critical ? "▏" : "·");
  for (std::size_t i = 0; i < length; ++i)
    out += critical ? "█" : "░";
  return out;
}

std::string largest_segment(const api::json::value& row) {
  const auto& segments = api::list_at(row, {"segments"});
  const auto* largest = std::ranges::max_element(
      segments, {}, [](const api::json::value& segment) { return api::int_at(segment, {"durationNs"}); });
  return segments.empty() ? "-" : trace_cell(*largest, "category");
}

std::string waterfall_step_text(const api::json::value& row) {
  std::string out = api::bool_at(row, {"failed"}) ? "failed: " : "";
  out += api::string_at(row, {"name"});
  if (const auto detail = api::string_at(row, {"detail"}); !detail.empty()) out.append(" ").append(detail);
  const auto others = text::join(api::strings_at(row, {"otherActors"}), ", ");
  if (const auto spans = api::int_at(row, {"spans"}); spans > 1)
    out += fmt::format(" (+{}{}{})", spans - 1, others.empty() ? "" : ": ", others);
  return trace_label(out);
}

std::string waterfall_table(const api::json::array& rows, std::int64_t elapsed, std::size_t columns) {
  const bool is_narrow = columns > 0 && columns < 120;
  cells table{{"  START", "TIME", "MOSTLY", "", "NODE", "ACTOR", "STEP"}};
  for (const auto& row : rows) {
    const auto actor = trace_cell(row, "actor");
    table.push_back({(api::bool_at(row, {"critical"}) ? "* " : "  ") + trace_duration(api::int_at(row, {"startNs"})),
                     trace_duration(api::int_at(row, {"durationNs"})), largest_segment(row),
                     waterfall_bar(row, elapsed, is_narrow ? 8 : 14), trace_cell(row, "node"),
                     columns == 0 ? actor : short_name(actor, is_narrow ? 16 : 22), waterfall_step_text(row)});
  }
  if (columns == 0) return rendered(table);
  constexpr std::size_t min_step_width = 14, min_columns_for_category = 100;
  if (columns < min_columns_for_category)
    for (auto& row : table)
      row.erase(row.begin() + 2);
  const auto before_step = rendered(table).find("STEP");
  const auto room = std::max(columns, before_step + min_step_width) - before_step;
  for (auto& row : table)
    if (row.back().size() > room) row.back() = fmt::format("{}…", text::first_bytes(row.back(), room - 1));
  return rendered(table);
}

std::string critical_path_summary(const api::json::object& waterfall, std::int64_t elapsed) {
  std::multimap<std::int64_t, std::string, std::greater<>> categories;
  for (const auto& each : api::object_or_empty(waterfall, {"categories"}))
    if (const auto* ns = each.value().if_int64(); ns && *ns > 0) categories.emplace(*ns, trace_label(each.key()));
  auto out = fmt::format("Critical path: {}, {}% accounted for\n", trace_duration(elapsed),
                         scale_to_trace(api::int_at(waterfall, {"accountedNs"}), elapsed, 100));
  for (const auto& [ns, name] : categories)
    out += fmt::format("  {} {}", name, trace_duration(ns));
  cells table{{"TIME", "SHARE", "CATEGORY", "NODE", "ACTOR", "LONGEST STEP"}};
  for (const auto& each : api::list_at(waterfall, {"contributors"})) {
    const auto ns = api::int_at(each, {"durationNs"});
    if (table.size() > 1 && scale_to_trace(ns, elapsed, 100) == 0) break;
    table.push_back({trace_duration(ns), fmt::format("{}%", scale_to_trace(ns, elapsed, 100)),
                     trace_cell(each, "category"), trace_cell(each, "node"), trace_cell(each, "actor"),
                     trace_cell(each, "detail")});
  }
  return out + "\n\nLargest contributors:\n" + rendered(table);
}

std::string waterfall_notes(const api::json::array& notes, std::string_view prefix) {
  constexpr std::size_t max_notes = 10;
  std::string out;
  for (std::size_t i = 0; i < std::min(notes.size(), max_notes); ++i)
    if (const auto* note = notes[i].if_string()) out += fmt::format("{}: {}\n", prefix, trace_label(*note));
  if (notes.size() > max_notes) out += fmt::format("{}: {} more; use -o yaml\n", prefix, notes.size() - max_notes);
  return out;
}

/// Rows by their age in milliseconds.
using rows_by_age = std::multimap<std::int64_t, std::vector<std::string>>;

/// Keeps both ends, where a request has its verb and the name of its object.
std::string without_middle(std::string_view cell, std::size_t limit) {
  if (text::count_characters(cell) <= limit) return std::string(cell);
  const auto head = text::first_bytes(cell, limit / 3);
  const auto tail_start = text::first_bytes(cell, cell.size() - (limit - head.size() - 1)).size();
  return fmt::format("{}…{}", head, cell.substr(tail_start));
}

/// Drops minor columns, then shortens the longest cells. A trace ID stays whole, because users copy it.
std::string fitted_requests_text(cells table, std::size_t columns) {
  constexpr std::size_t min_cell_width = 8;
  const auto fits = [&] {
    const auto shown = rendered(table);
    return columns == 0 || std::ranges::all_of(text::split(shown, '\n'), [&](std::string_view line) {
             return text::count_characters(line) <= columns;
           });
  };
  if (fits()) return rendered(table);
  for (const std::string_view title : {"TRACE", "USER"})
    if (table[0].back() == title && !fits())
      for (auto& row : table)
        row.pop_back();
  const auto whole = table;
  for (auto limit = columns; limit >= min_cell_width && !fits(); --limit)
    for (std::size_t row = 1; row < table.size(); ++row)
      for (std::size_t i = 0; i < table[row].size(); ++i)
        if (table[0][i] != "TRACE") table[row][i] = without_middle(whole[row][i], limit);
  return rendered(table) + "Shortened to fit the terminal; use --all for full rows.\n";
}

std::string newest_rows_text(cells table, const rows_by_age& rows, bool all, std::size_t columns) {
  constexpr std::size_t max_rows = 15;
  constexpr std::int64_t max_age_ms = 1'000'000'000'000;
  for (const auto& [age, row] : rows) {
    if (!all && table.size() > max_rows)
      return fitted_requests_text(table, columns) +
             fmt::format("{} older ones are hidden; use --all.\n", rows.size() - max_rows);
    auto& added = table.emplace_back(row);
    added.insert(added.begin(), trace_duration(std::clamp<std::int64_t>(age, 0, max_age_ms) * 1'000'000));
  }
  return fitted_requests_text(table, all ? 0 : columns);
}

} // namespace

std::string waterfall_text(const api::json::object& waterfall, std::size_t columns) {
  const auto elapsed = api::int_at(waterfall, {"elapsedNs"}), spans = api::int_at(waterfall, {"spanCount"});
  const auto& rows = api::list_at(waterfall, {"rows"});
  const auto id = trace_label(api::string_at(waterfall, {"traceId"}));
  auto notes = waterfall_notes(api::list_at(waterfall, {"pending"}), "Unfinished");
  if (!notes.empty()) notes += "To find the cause, run: troupe inspect why -A\n";
  notes += waterfall_notes(api::list_at(waterfall, {"warnings"}), "Warning");
  if (rows.empty()) return notes;
  auto out = fmt::format(
      "Trace {}: {}\n\n{}\n* critical path  ░ other work  ◆ milestone  (+N) shorter steps in the same row\n", id,
      trace_label(api::string_at(waterfall, {"title"})), waterfall_table(rows, elapsed, columns));
  if (spans > std::ssize(rows)) out += fmt::format("All {} spans: troupe inspect request {} --all\n", spans, id);
  return fmt::format("{}\n{}{}{}", out, critical_path_summary(waterfall, elapsed), notes.empty() ? "" : "\n", notes);
}

std::string recent_requests_text(const api::json::object& response, bool all, std::size_t columns) {
  rows_by_age traces, slow;
  api::json::array warnings;
  for (const auto& node : api::list_at(response, {"nodes"})) {
    const auto name = trace_cell(node, "name");
    if (const auto reason = api::string_at(node, {"error"}); !reason.empty())
      warnings.emplace_back(fmt::format("node {}: {}", name, reason));
    if (const auto dropped = api::int_at(node, {"droppedTraces"}); dropped > 0)
      warnings.emplace_back(fmt::format("node {} had no room for {} traces since it started", name, dropped));
    for (const auto& each : api::list_at(node, {"traces"}))
      traces.emplace(api::int_at(each, {"ageMs"}),
                     std::vector<std::string>{name, trace_cell(each, "traceId"), trace_cell(each, "title")});
    for (const auto& each : api::list_at(node, {"slowRequests"}))
      slow.emplace(api::int_at(each, {"ageMs"}),
                   std::vector<std::string>{name, trace_duration(api::int_at(each, {"durationNs"})),
                                            trace_cell(each, "slowest"),
                                            trace_cell(each, "verb") + " " + trace_cell(each, "path"),
                                            std::to_string(api::int_at(each, {"code"})), trace_cell(each, "user"),
                                            trace_cell(each, "traceId")});
  }
  const cells trace_head{{"AGE", "NODE", "TRACE", "REQUEST"}};
  const cells slow_head{{"AGE", "NODE", "TIME", "SLOWEST PART", "REQUEST", "CODE", "USER", "TRACE"}};
  auto out = traces.empty() ? "No recent traces. To start one, run: troupe inspect request -- COMMAND\n"
                            : "Recent traces:\n" + newest_rows_text(trace_head, traces, all, columns);
  out += slow.empty() ? "\nNo recent slow requests.\n"
                      : "\nSlow requests:\n" + newest_rows_text(slow_head, slow, all, columns);
  return out + waterfall_notes(warnings, "Warning");
}

} // namespace troupe::policies::inspection
