#pragma once
#include <functional>
#include <optional>
#include <string>

namespace CLI {
class App;
}

/// `troupe bench …`: measures a running cluster, ours or any other with a Kubernetes API, or one of its own.
namespace troupe::tools::bench {

/// Adds --cluster. The program passes it in, because this library does not link the code for local clusters.
using cluster_flag_declaration = void (*)(CLI::App& command, std::string& kubeconfig);

/// Declares the subcommand on `app`. After parsing, the answer runs what the user chose and gives the exit status;
/// nothing if it was another subcommand.
[[nodiscard]] std::function<std::optional<int>()> declare(CLI::App& app, cluster_flag_declaration declare_cluster);

} // namespace troupe::tools::bench
