#pragma once
#include <string>

namespace troupe::actors::cluster {

/// The release, such as "0.2.0". Nodes compare it, so it never includes the commit.
[[nodiscard]] std::string program_version();
/// The Git commit of the build, followed by "-dirty" if it had uncommitted changes. It is empty if unknown.
[[nodiscard]] const char* source_commit();
/// The output of `troupe version`. Scripts read the release from its second word.
[[nodiscard]] std::string version_text();
/// The document of `/version`: the Kubernetes release whose API is served, with this program's version as build
/// metadata.
[[nodiscard]] std::string version_document();
/// The same as a line for Prometheus.
[[nodiscard]] std::string build_info();

} // namespace troupe::actors::cluster
