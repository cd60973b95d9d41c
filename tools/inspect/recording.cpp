#include "policies/diagnostics/inspector/recording.hpp"
#include "net/http/target.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/framework/command_error.hpp"
#include "tools/inspect/subcommand.hpp"
#include "tools/options/output.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace troupe::tools::inspect {

namespace {

int show_recording(const inspect_settings& s, const std::string& id) {
  namespace rules = policies::inspection;
  if (!s.actor.empty() && (id.empty() || s.where.format != "table"))
    throw command_error("--actor needs the ID of a recording, and cannot be combined with -o");
  const auto path = fmt::format("{}?id={}&node={}", id.empty() ? rules::recordings_path : rules::recording_path,
                                net::http::percent_encode(id), net::http::percent_encode(s.node));
  auto result = unwrap(open_inspector(s))->get(path);
  if (!result && result.error().code == 404)
    throw command_error("this server does not support recordings; upgrade it, or select another node with --direct");
  const auto response = response_of(std::move(result), s);
  const auto nodes = rules::decode_nodes<rules::recording_report>(response);
  if (s.where.format != "table") {
    print_documents(objects_at(response, "nodes"), s.where.format);
  } else if (id.empty()) {
    fmt::print("{}", rules::recording_list_text(rules::decode_nodes<rules::recording_list>(response)));
  } else {
    for (const auto& node : nodes) {
      if (const auto& recording = node.report.recording)
        fmt::print("{}\n", rules::recording_text(api::decode_document<rules::flight_recording>(*recording), s.actor));
      else
        fmt::print(stderr, "{}: {}\n", policies::kubectl::printable(node.name),
                   policies::kubectl::printable(node.error));
    }
  }
  return std::ranges::all_of(nodes, [](const auto& node) { return !node.error.empty(); }) ? 1 : 0;
}

} // namespace

subcommand declare_recording(CLI::App& inspect, const settings_ptr& s) {
  auto* app = add(inspect, s, "recording", "Show the last messages and slow requests, now or before a crash or stall",
                  "  troupe inspect recording\n  troupe inspect recording 3 --node host2\n"
                  "  troupe inspect recording live --actor scheduler");
  const auto id = std::make_shared<std::string>();
  app->add_option("id", *id, "ID of a saved recording, or \"live\". Without it, the saved recordings are listed");
  app->add_option("--actor", s->actor, "Name or ID of the actor whose messages are shown");
  add_node(app, s);
  return {app, [s, id] { return show_recording(*s, *id); }};
}

} // namespace troupe::tools::inspect
