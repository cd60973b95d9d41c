#include "tools/import/report.hpp"
#include "policies/api/cli/yaml_output.hpp"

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

} // namespace troupe::tools::kubectl::importing
