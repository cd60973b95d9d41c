#include "policies/api/cli/table_output.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/jsonpath.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/api/patch/go_text.hpp"
#include "policies/api/quantity.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <numeric>

namespace troupe::policies::kubectl {

namespace {

std::string cell_text(view cell) {
  if (!cell.value().is_string()) return cell ? printable(patch::go_text(cell.value())) : "";
  const auto text = cell.text();
  const auto end = text.find_first_of("\f\n\r");
  return printable(end == text.npos ? text : text.substr(0, end) + "...");
}

bool sorts_before(view a, view b) {
  if (!a || !b) return !a && b;
  if (a.value().is_number() && b.value().is_number())
    return a.value().to_number<double>() < b.value().to_number<double>();
  const auto left = api::quantity::parse(a.text()), right = api::quantity::parse(b.text());
  return left && right ? *left < *right : a.text() < b.text();
}

} // namespace

std::string table_lines(view table, const table_options& options) {
  const auto columns = table["columnDefinitions"].items();
  const auto shown = [&](view column) { return options.wide || column["priority"].number() == 0; };
  std::string out;
  if (options.headers && table["rows"].size() != 0) {
    words head;
    if (!options.event.empty()) head.emplace_back("EVENT");
    if (options.with_namespace) head.emplace_back("NAMESPACE");
    for (const auto column : columns)
      if (shown(column)) head.push_back(upper(cell_text(column["name"])));
    for (const auto& label : options.label_columns)
      head.push_back(upper(label.substr(label.rfind('/') + 1)));
    if (options.show_labels) head.emplace_back("LABELS");
    out = join(head, "\t") + "\n";
  }
  for (const auto row : table["rows"].items()) {
    const auto metadata = row["object.metadata"];
    words cells;
    if (!options.event.empty()) cells.push_back(fmt::format("{:<8}", options.event));
    if (options.with_namespace) cells.push_back(cell_text(metadata["namespace"]));
    for (std::size_t i = 0; i < columns.size(); ++i) {
      const bool with_kind = !options.kind.empty() && columns[i]["format"] == "name";
      if (shown(columns[i])) cells.push_back((with_kind ? options.kind + "/" : "") + cell_text(row["cells"].item(i)));
    }
    for (const auto& label : options.label_columns)
      cells.push_back(cell_text(metadata["labels"].member(label)));
    if (options.show_labels) cells.push_back(or_else(printable(pairs_text(metadata["labels"])), "<none>"));
    out += join(cells, "\t") + "\n";
  }
  return out;
}

json::value plain_table(const std::vector<view>& objects, api::time_point now) {
  auto out = parse_json(R"({"kind":"Table","columnDefinitions":[{"name":"Name","format":"name"},{"name":"Age"}]})");
  for (const auto each : objects)
    array_place(out, "rows")
        .push_back(json::object{
            {"cells", array_of({each["metadata.name"].text(), age_of(each["metadata.creationTimestamp"], now)})},
            {"object", each.value()}});
  return out;
}

std::string custom_column_lines(const std::vector<view>& objects, std::string_view columns, bool headers) {
  if (columns.empty()) fail("custom-columns format specified but no custom columns given");
  words head, paths;
  for (const auto& column : split(columns, ',')) {
    if (!has(column, ":")) fail("unexpected custom-columns spec: {}, expected <header>:<json-path-expr>", column);
    head.push_back(cut(column, ":").first);
    paths.push_back(cut(column, ":").second);
  }
  std::string out = headers ? join(head, "\t") + "\n" : "";
  for (const auto object : objects) {
    words cells;
    for (const auto& path : paths) {
      words values;
      for (const auto each : find_by_path(object, path))
        values.push_back(printable(each.value().is_string() ? each.text() : patch::go_text(each.value())));
      cells.push_back(values.empty() ? "<none>" : join(values, ","));
    }
    out += join(cells, "\t") + "\n";
  }
  return out;
}

std::vector<std::size_t> order_by(const std::vector<view>& objects, std::string_view path) {
  std::vector<view> keys;
  for (const auto each : objects) {
    const auto found = find_by_path(each, path);
    keys.push_back(found.empty() ? view() : found[0]);
  }
  if (!keys.empty() && std::none_of(keys.begin(), keys.end(), [](view key) { return static_cast<bool>(key); }))
    fail("couldn't find any field with path {} in the list of objects", quote(path));
  std::vector<std::size_t> out(objects.size());
  std::iota(out.begin(), out.end(), 0);
  std::stable_sort(out.begin(), out.end(), [&](auto a, auto b) { return sorts_before(keys[a], keys[b]); });
  return out;
}

std::string age_of(view time, api::time_point now) {
  const auto then = api::parse_time(time.text());
  return then ? api::human_duration(now - *then) : "<unknown>";
}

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
