#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::chaos::app {

/// Returns the command line that runs a script with `-e` and `pipefail`, but tolerates broken pipes.
///
/// The exit status cannot identify a broken pipe: curl reports it as 23, `-e` skips the rest of the script, and
/// `! logs | grep -q ERROR` turns it into success. So each pipe gets a relay. When the reader exits, the relay discards
/// the remaining output, and the writer finishes with its real status. Only a writer that continues beyond a second or
/// 4 MiB gets a broken pipe, and then its status is ignored.
[[nodiscard]] std::vector<std::string> shell_command(const std::string& script);

/// Whether the script passes a pipeline to another shell, which does not inherit `pipefail`.
[[nodiscard]] bool has_nested_pipeline(std::string_view script);

} // namespace troupe::policies::chaos::app
