#pragma once
#include "tools/inspect/reach.hpp"
#include <functional>

namespace troupe::tools::inspect {

/// A subcommand of `troupe inspect` that declares its own flags.
struct subcommand {
  CLI::App* app = nullptr;
  std::function<int()> run; ///< Returns the exit status, or throws a `command_error`.
};

/// Adds a subcommand with the flags that select a cluster and an output format.
CLI::App* add(CLI::App& to, const settings_ptr& s, const std::string& name, const std::string& what,
              const std::string& examples);
void add_direct(CLI::App* c, const settings_ptr& s);
/// Adds --direct and --node.
void add_node(CLI::App* c, const settings_ptr& s);
/// Also adds --interval and --all.
void add_sampling(CLI::App* c, const settings_ptr& s);

[[nodiscard]] subcommand declare_flows(CLI::App& inspect, const settings_ptr& s);
[[nodiscard]] subcommand declare_recording(CLI::App& inspect, const settings_ptr& s);
[[nodiscard]] subcommand declare_request(CLI::App& inspect, const settings_ptr& s);

} // namespace troupe::tools::inspect
