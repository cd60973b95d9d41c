#pragma once
#include "tools/options/commands.hpp"
#include <string>
#include <vector>

namespace troupe::tools {

/// Prints the completions of the last word in `typed`, including the names of nodes, actors, namespaces, objects and
/// local clusters. An unreachable cluster is not an error: it has no names.
void print_candidates(const std::vector<described_command>& all, std::vector<std::string> typed);

} // namespace troupe::tools
