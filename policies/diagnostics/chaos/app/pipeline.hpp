#pragma once
#include <string>
#include <string_view>

namespace troupe::policies::chaos::app {

/// Explains why a check proves nothing if its command ends in a pipe to a filter that accepts any input, such as `tee`.
/// Returns an empty string otherwise. `pipefail` is no alternative: it breaks `| grep -q`, and not every sh has it.
[[nodiscard]] std::string pipeline_doubt(std::string_view command);

} // namespace troupe::policies::chaos::app
