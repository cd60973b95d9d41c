#pragma once
#include "tools/kubectl/command.hpp"

namespace troupe::tools::kubectl::importing {

/// `troupe import`: brings manifests, or the objects of another cluster, into this one.
[[nodiscard]] command import_command();

} // namespace troupe::tools::kubectl::importing
