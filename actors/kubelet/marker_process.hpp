#pragma once
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <string>

namespace troupe::actors::kubelet {

/// Starts an idle process that appears as `kubelet --root-dir /var/lib/kubelet`. Add-ons such as Longhorn read that
/// command line in /proc to find the kubelet's directory. The process exits when the returned descriptor is closed, so
/// it cannot outlive the node. This call blocks.
[[nodiscard]] error_or<net::process::fd> start_marker_process(const std::string& run_dir);

} // namespace troupe::actors::kubelet
