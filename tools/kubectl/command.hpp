#pragma once
#include "tools/kubectl/client/printer.hpp"

namespace troupe::tools::kubectl {

struct command {
  std::string_view name;     ///< "create secret generic"; other names of its last word follow behind "|"
  std::string_view operands; ///< as the help shows them; with "-- " if what follows that is not an operand
  std::string_view summary;
  std::string_view examples;       ///< lines, without "kubectl" and the name
  std::string_view flags;          ///< keys of `flag_table.cpp`, or of its groups, with spaces between them
  void (*run)(session&) = nullptr; ///< null: it only has commands below it

  [[nodiscard]] std::string full_name() const { return cut(name, "|").first; }
};
using commands = std::vector<command>;

/// The verbs of kubectl.
[[nodiscard]] commands standard_commands();
namespace importing {
/// `troupe import`: brings manifests, or the objects of another cluster, into this one.
[[nodiscard]] command import_command();
} // namespace importing

/// Runs a command line, without the name of the program, and gives the exit status. `last_resort`: the kubeconfig
/// for users who have none. `program` is how the help calls the client.
[[nodiscard]] int run(const commands& known, const words& line, const std::string& last_resort,
                      std::string_view program);
/// The same for one command whose name is not in the line.
[[nodiscard]] int run_command(const commands& known, const command& chosen, const words& line,
                              const std::string& last_resort, std::string_view program);

/// Those that the keys name; "@global" stands for the flags of every command.
[[nodiscard]] std::vector<const flag*> flags_named(std::string_view keys);
/// Null pointer if the line names none. The words of its name are taken out of the line.
[[nodiscard]] const command* find_command(const commands& known, words& line);
/// The commands directly below that name; below the empty one, the verbs.
[[nodiscard]] std::vector<const command*> commands_below(const commands& known, const std::string& name);
/// Prints what may stand in place of the last word of the line, for the scripts of `completion`.
void complete(const commands& known, words line, const std::string& last_resort);

} // namespace troupe::tools::kubectl
