#include "tools/options/object_argument.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/subcommands.hpp"
#include "tools/volume/command.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace troupe::tools::volume {

namespace {

struct move_options : cluster_choice {
  std::string claim{}, ns{}, from{}, to{};
  std::chrono::seconds timeout = std::chrono::minutes(5);
  bool force = false, disable_eviction = false;
};

int run_move(const move_options& options) {
  const auto result = run_operation(options, "move",
                                    {{"namespace", options.ns},
                                     {"claim", options.claim},
                                     {"from", options.from},
                                     {"to", options.to},
                                     {"force", options.force},
                                     {"disableEviction", options.disable_eviction},
                                     {"timeoutSeconds", options.timeout.count()}});
  const auto items = objects_at(result, "items");
  if (options.json())
    print_document(result, options.format);
  else if (items.empty())
    fmt::print("node {} has no local volumes\n", options.from);
  int status = 0;
  for (const auto& item : items) {
    const auto name = cell(item, "claim").empty() ? cell(item, "volume")
                                                  : fmt::format("{}/{}", cell(item, "namespace"), cell(item, "claim"));
    if (item.contains("error"))
      status = complain(fmt::format("move of {}: {}", name, cell(item, "error")));
    else if (!options.json() && cell(item, "from") == options.to)
      fmt::print("{} is on {} already\n", name, options.to);
    else if (!options.json())
      fmt::print("{} moved from {} to {}\n", name, cell(item, "from"), options.to);
  }
  return status;
}

} // namespace

command_runner declare_move(CLI::App& parent) {
  const auto options = std::make_shared<move_options>();
  auto* command = parent.add_subcommand("move", "Move local volumes and their pods to another node");
  auto* claim = declare_pvc(*command, options->claim, "Name of the PersistentVolumeClaim");
  auto* ns = command->add_option("-n,--namespace", options->ns, "Namespace of the PVC (default: the context's)");
  command->add_option("--from", options->from, "Move all volumes of this node")
      ->type_name("NODE")
      ->excludes(claim)
      ->excludes(ns)
      ->transform(bare_node_name);
  command->add_option("--to", options->to, "Node that receives the volumes")
      ->type_name("NODE")
      ->required()
      ->transform(bare_node_name);
  command->add_flag("--force", options->force, "Move the data even if its pods would not run on the new node");
  command->add_flag("--disable-eviction", options->disable_eviction,
                    "Delete the pods instead of evicting them, which ignores PodDisruptionBudgets");
  add_unit_flag(*command, "--timeout", options->timeout, units::whole_seconds(units::second),
                "How long to wait for each step other than the copy", invalid_status::failure);
  declare_choice(*command, options);
  command->footer("Copies the data while the pods run, then evicts them and copies the rest. The volumes of one pod\n"
                  "move together. The move continues if you interrupt this command.\n\n"
                  "Examples:\n  troupe volume move data-db-0 -n shop --to host2\n"
                  "  troupe volume move --from host1 --to host2");
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    return run_move(*options);
  };
}

} // namespace troupe::tools::volume
