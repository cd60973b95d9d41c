#include "tools/import/report.hpp"
#include "policies/api/cli/portable.hpp"
#include "policies/api/cli/yaml_output.hpp"
#include <map>

namespace troupe::tools::kubectl::importing {

void print_report(const arguments& flags, const json::value& report, const words& columns) {
  if (flags.text("output") == "json") return say("{}\n", go_json(report, {.indent = 2}));
  if (flags.text("output") == "yaml") return write_out(go_yaml(report));
  std::string lines;
  for (const auto row : view(report)["items"].items()) {
    words cells;
    for (const auto& column : columns)
      cells.push_back(replace_all(row[column].text(), "\n", " "));
    lines.append(printable(join(cells, "\t"))).append("\n");
  }
  if (!lines.empty()) print_table(fmt::format("{}\n{}\n", upper(join(columns, "\t")), lines));
}

json::object report_row(std::string_view verdict, const item& what, const std::string& reason) {
  return json::object{{"verdict", verdict},
                      {"namespace", what.ns},
                      {"object", what.title()},
                      {"reason", reason},
                      {"file", what.source}};
}

item identity_of(view object, const std::string& file) {
  return {builtin(object["apiVersion"].text(), object["kind"].text()), object["metadata.namespace"].text(),
          object["metadata.name"].text(), file};
}

/// More objects than this with one routine reason are only counted.
constexpr int listed_skips_max = 3;

void print_object_report(const arguments& flags, json::value report) {
  std::map<std::string, int> counts;
  for (const auto row : view(report)["items"].items())
    if (!flags.given("output") && routine_skip::includes(row["reason"].text())) ++counts[row["reason"].text()];
  std::erase_if(counts, [](const auto& each) { return each.second <= listed_skips_max; });
  json::array rows;
  for (const auto& [reason, count] : counts) {
    const auto objects = fmt::format("({} {})", count, reason == routine_skip::cluster_state ? "kinds" : "objects");
    rows.push_back(json::object{{"verdict", "skipped"}, {"object", objects}, {"reason", reason}});
  }
  for (const auto row : view(report)["items"].items())
    if (!counts.contains(row["reason"].text())) rows.push_back(row.value());
  place(report, "items") = std::move(rows);
  print_report(flags, report, {"verdict", "namespace", "object", "reason"});
  if (!counts.empty()) inform(flags, "To list every skipped object, add -o json.\n");
}

} // namespace troupe::tools::kubectl::importing
