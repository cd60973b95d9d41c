#pragma once
#include "policies/cluster/k3s/settings.hpp"

namespace troupe::policies::k3s {

/// Whether this is a HelmChart for which Helm would choose the latest version.
[[nodiscard]] bool lacks_chart_version(view object);
/// Returns the version of the chart's deployed release, or an empty string if `objects` has no readable Secret of it.
[[nodiscard]] std::string deployed_version(view chart, const std::vector<json::value>& objects);

} // namespace troupe::policies::k3s
