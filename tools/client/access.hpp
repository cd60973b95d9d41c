#pragma once
#include "net/http/headers.hpp"
#include "net/tls/context.hpp"
#include "policies/api/cli/client_config.hpp"
#include "tools/client/system.hpp"

namespace troupe::tools::kubectl {

/// The file of --kubeconfig, those of $KUBECONFIG, or ~/.kube/config; `last_resort` if that is not there but this is.
[[nodiscard]] std::vector<config_file> read_configs(const arguments& flags, const std::string& last_resort);

/// The same from the service account of the pod that we run in, if the kubeconfigs name no server.
void complete_from_pod(chosen_context& context);

/// An API server, and as whom we talk to it.
struct server_access {
  std::string url, server_name;
  net::tls::client_options tls;
  net::http::headers fields;
};
/// Reads the files that the context names, and runs its credential plugin.
[[nodiscard]] server_access access_of(const chosen_context& context);

} // namespace troupe::tools::kubectl
