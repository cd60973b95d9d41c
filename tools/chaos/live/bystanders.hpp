#pragma once
#include <string>
#include <vector>

/// A process, a file, a mount, a route and an nftables table that are on each host of a live run and do not belong to
/// Troupe. No fault may make a node touch them. Both commands run on the host, with a directory for the files.
namespace troupe::tools::chaos::live {

[[nodiscard]] std::vector<std::string> create_bystanders_command(const std::string& directory);
/// The command prints the bystanders that are missing or changed, and nothing if all are intact.
[[nodiscard]] std::vector<std::string> check_bystanders_command(const std::string& directory);

} // namespace troupe::tools::chaos::live
