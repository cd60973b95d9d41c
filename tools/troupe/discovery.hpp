#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/settings/discovery.hpp"
#include "net/discovery/multicast.hpp"
#include "net/discovery/secret.hpp"
#include "policies/text/error.hpp"
#include "tools/troupe/settings.hpp"
#include <functional>
#include <optional>
#include <string>

/// `troupe node --discover`, and the control-plane nodes that it finds (docs/internals/decisions.md#discovery).
namespace troupe::tools {

/// Returns the valid secret from the configuration or the environment, or an empty string if neither has one.
[[nodiscard]] error_or<std::string> discovery_secret(const actors::cluster::cluster_config& config);

/// What `settings` and the environment say of the secret; nothing if they do not. The error is a sentence: the file
/// cannot be read, may be read by everybody, or has no secret in it.
[[nodiscard]] error_or<std::optional<net::discovery::keys>> discovery_keys(const start_settings& settings);

/// Takes the secret out of the environment, so that no program that this one starts has it. Before there are threads.
void forget_discovery_secret();

struct discovered {
  std::string join;  ///< the join string for it
  std::string where; ///< which cluster, its addresses, and how many answers did not count: a sentence for the user
};
/// Searches this network for the cluster that knows the secret. Blocks. The error is a sentence with the remedy.
/// Whenever `how.limit` passes without a response, `keep_waiting` gets the cause and decides whether to continue.
[[nodiscard]] error_or<discovered> discover(const net::discovery::keys& keys, const net::discovery::search_config& how,
                                            const std::function<bool(const std::string& cause)>& keep_waiting = {});

} // namespace troupe::tools
