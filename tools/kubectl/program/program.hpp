#pragma once
#include <optional>
#include <string>
#include <vector>

namespace troupe::tools::kubectl {

/// Runs the client if the program is called `kubectl`, or its command is `kubectl` or `import`, and gives the exit
/// status. It needs nothing that the rest of the program sets up.
[[nodiscard]] std::optional<int> run_if_called(const std::vector<std::string>& program_and_arguments);

} // namespace troupe::tools::kubectl
