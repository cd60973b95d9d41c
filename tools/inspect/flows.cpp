#include "policies/diagnostics/inspector/flows.hpp"
#include "policies/text/encoding.hpp"
#include "tools/inspect/subcommand.hpp"
#include "tools/options/output.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/subcommands.hpp"
#include <fmt/format.h>

namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;

int show_flows(const inspect_settings& s, std::uint32_t rows) {
  // All nodes are queried even with --node, because the receivers count what that node sends.
  auto result = unwrap(open_inspector(s))->get("/troupe/v1/inspect/flows?by=" + s.group_by);
  if (!result && result.error().code == 404)
    throw command_error("this node's version does not support 'troupe inspect flows'; upgrade it, or use --direct");
  auto graph = api::decode_document<inspection::flow_graph>(response_of(std::move(result), s));
  if (!s.node.empty()) select_flows(graph, s.node);
  if (graph.nodes.empty()) throw command_error(fmt::format("there is no node \"{}\" that you can inspect", s.node));
  if (s.where.format == "table")
    fmt::print("{}", flows_text(graph, rows));
  else if (s.where.format == "jsonl")
    print_documents(api::encode_documents(graph.flows), s.where.format);
  else
    print_document(api::encode_document(graph), s.where.format);
  std::size_t missing = 0;
  for (const auto& node : graph.nodes) {
    if (node.error.empty()) continue;
    fmt::print(stderr, "node {}: {}\n", text::escape_controls(node.name), text::escape_controls(node.error));
    ++missing;
  }
  return missing == graph.nodes.size() ? 1 : 0;
}

} // namespace

subcommand declare_flows(CLI::App& inspect, const settings_ptr& s) {
  auto* c = add(inspect, s, "flows", "Show the message rates between actors, and the round-trip time of each link",
                "  troupe inspect flows\n  troupe inspect flows --by component --node host2\n"
                "  troupe inspect flows --by node -o json");
  add_node(c, s);
  add_with_default(*c, "--by", s->group_by, "Level at which senders and receivers are grouped",
                   CLI::IsMember(std::vector<std::string>{"actor", "component", "node"}));
  const auto rows = std::make_shared<std::uint32_t>(30);
  add_with_default(*c, "--rows", *rows, "Maximum number of flows in the table, or 0 for all", CLI::NonNegativeNumber);
  return {c, [s, rows] { return show_flows(*s, *rows); }};
}

} // namespace troupe::tools::inspect
