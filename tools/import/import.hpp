#pragma once
#include "tools/kubectl/command.hpp"

namespace troupe::tools::importing {

/// `troupe import`: brings manifests, or the objects of another cluster, into this one.
[[nodiscard]] kubectl::command import_command();

} // namespace troupe::tools::importing
