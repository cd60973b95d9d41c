#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
}

/// Each `declare` function adds subcommands to the command that it gets.
namespace troupe::tools {

/// Runs the selected subcommand after parsing, and returns its exit status. Returns nothing if the user selected a
/// command of another runner. May throw a `command_error`.
using command_runner = std::function<std::optional<int>()>;

[[nodiscard]] command_runner declare_join(CLI::App& app);
[[nodiscard]] command_runner declare_restart(CLI::App& app);
[[nodiscard]] command_runner declare_token(CLI::App& app);
[[nodiscard]] command_runner declare_user_kubeconfig(CLI::App& app);
[[nodiscard]] command_runner declare_rotate(CLI::App& app);
[[nodiscard]] command_runner declare_component(CLI::App& app);
[[nodiscard]] command_runner declare_config(CLI::App& app);
[[nodiscard]] command_runner declare_dashboard(CLI::App& app);
/// Adds `down` and `status` to the program, and `reset` to `troupe node`.
[[nodiscard]] command_runner declare_down(CLI::App& program, CLI::App& node);
/// Adds `list` and `remove` to `troupe node`.
[[nodiscard]] command_runner declare_node_members(CLI::App& node);

namespace backup {
[[nodiscard]] command_runner declare(CLI::App& app);
}
namespace doctor {
[[nodiscard]] command_runner declare(CLI::App& app);
}
namespace envtest {
[[nodiscard]] command_runner declare(CLI::App& app);
}
namespace image {
[[nodiscard]] command_runner declare(CLI::App& app, const std::string& default_data_dir);
}
namespace inspect {
[[nodiscard]] command_runner declare(CLI::App& app);
[[nodiscard]] command_runner declare_logs(CLI::App& app);
} // namespace inspect
namespace local_cluster {
[[nodiscard]] command_runner declare(CLI::App& app);
}
namespace upgrade {
[[nodiscard]] command_runner declare(CLI::App& app);
}
namespace volume {
[[nodiscard]] command_runner declare(CLI::App& app);
}
namespace store {
/// Adds `troupe store` and its subcommand `serve-etcd`.
[[nodiscard]] command_runner declare(CLI::App& app);
} // namespace store

// The other subcommands of `troupe store`.
/// Adds `members`, `transfer-leader` and `voters`.
[[nodiscard]] command_runner declare_store_members(CLI::App& store);
[[nodiscard]] command_runner declare_store_check(CLI::App& store);
/// Adds `shards` and `move`.
[[nodiscard]] command_runner declare_store_shards(CLI::App& store);
[[nodiscard]] command_runner declare_store_encryption(CLI::App& store);
namespace backup {
[[nodiscard]] command_runner declare_snapshot(CLI::App& store);
[[nodiscard]] command_runner declare_recover(CLI::App& store);
} // namespace backup

namespace kubectl {
/// Runs the client if the program is called `kubectl`, or its command is `kubectl` or `import`, and gives the exit
/// status. It needs nothing that the rest of the program sets up.
[[nodiscard]] std::optional<int> run_if_called(const std::vector<std::string>& program_and_arguments);
} // namespace kubectl

/// Parses the command line and runs the command. It is outside of main.cpp so that CLI11 is compiled less often.
[[nodiscard]] int run_troupe(int argc, char** argv);

} // namespace troupe::tools
