#pragma once
#include "policies/cluster/k3s/settings.hpp"

/// The built-in Ingress replaces the Traefik of k3s, unless the cluster uses features that only Traefik has.
namespace troupe::policies::k3s {

[[nodiscard]] bool is_traefik_group(std::string_view group);
/// Whether this is the HelmChart kube-system/traefik, with a chart that is available outside of k3s.
[[nodiscard]] bool installs_traefik(view object);
/// If an object needs Traefik, points the bundled HelmChart at the public chart from which k3s has derived its own, so
/// that existing values stay valid. Returns that chart's version, or an empty string if nothing has changed.
[[nodiscard]] std::string use_public_traefik_chart(std::vector<json::value>& objects);

} // namespace troupe::policies::k3s
