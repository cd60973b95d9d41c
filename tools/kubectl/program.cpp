#include "policies/framework/command_error.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/kubectl/command.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/subcommands.hpp"
#include <fmt/format.h>

namespace troupe::tools::kubectl {

namespace {

void inspect_object(session& s, int (*show)(const inspect::inspect_settings&)) {
  if (s.flags.operands.empty() || s.flags.operands.size() > 2) s.misuse("one object is required, as TYPE/NAME");
  inspect::inspect_settings asked;
  asked.object = join(s.flags.operands, "/");
  asked.where.format = s.flags.text("output", "table");
  if (!contains({"table", "json", "jsonl", "yaml"}, asked.where.format)) fail("--output must be json, jsonl or yaml");
  asked.server = s.server().to();
  try {
    if (const int code = show(asked); code != 0) throw failure::verbatim("", code);
  } catch (const command_error& error) {
    throw failure::verbatim("", complain(error.what()));
  }
}

/// A failure is only a warning, because the command may use another kubeconfig.
std::string kubeconfig_of_local_node() try {
  return local_data_dir() + "/kubeconfig";
} catch (const command_error& error) {
  fmt::print(stderr, "Warning: {}\n", error.what());
  return {};
}

} // namespace

std::optional<int> run_if_called(const std::vector<std::string>& program_and_arguments) {
  if (program_and_arguments.empty()) return std::nullopt;
  const bool by_name = ("/" + program_and_arguments[0]).ends_with("/kubectl");
  words line(program_and_arguments.begin() + 1, program_and_arguments.end());
  const auto name = by_name ? "kubectl" : line.empty() ? "" : line[0];
  if (name != "kubectl" && name != "import") return std::nullopt;
  if (!by_name) line.erase(line.begin());
  const auto own_config = kubeconfig_of_local_node();
  if (name == "import") return run_command({}, importing::import_command(), line, own_config, "troupe");
  auto known = standard_commands();
  known.push_back({"why", "TYPE/NAME", "Explain why a pod is pending, a deletion is stuck or a rollout does not finish",
                   "pod/web-1\ndeploy web -o json", "output#plain",
                   [](session& s) { inspect_object(s, inspect::show_why); }});
  known.push_back({"follow", "TYPE/NAME", "Show a timeline of an object's path through the components",
                   "pod/web-1\ndeploy/web -o jsonl", "output#plain",
                   [](session& s) { inspect_object(s, inspect::show_follow); }});
  return run(known, line, own_config, by_name ? "kubectl" : "troupe kubectl");
}

} // namespace troupe::tools::kubectl
