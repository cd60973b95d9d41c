#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/memory_report.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/options/output.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tools::inspect {

int show_memory(const inspect_settings& s) {
  const auto query = s.node.empty() ? "" : "?node=" + net::http::percent_encode(s.node);
  const auto response = response_of(unwrap(open_inspector(s))->get("/troupe/v1/inspect/memory" + query), s);
  const auto nodes = objects_at(response, "nodes");
  if (s.where.format == "table" || s.where.format == "wide") {
    const std::size_t rows = s.where.format == "wide" ? 0 : 10;
    for (const auto& node : nodes)
      fmt::print("{}{}", &node == nodes.data() ? "" : "\n", policies::inspection::memory_text(node, rows));
  } else {
    print_documents(nodes, s.where.format);
  }
  return std::ranges::any_of(nodes, [](const auto& node) { return node.contains("error"); }) ? 1 : 0;
}

} // namespace troupe::tools::inspect
