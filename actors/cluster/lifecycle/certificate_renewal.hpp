#pragma once
#include "actors/cluster/join/renewal.hpp"
#include "actors/cluster/lifecycle/pki.hpp"

/// Configures the actors that renew a node's certificates.
namespace troupe::actors::cluster {

/// Returns how the node's certificate is renewed and saved. The caller sets `use` and `removed`.
[[nodiscard]] error_or<join::renewal_config> renewal_of(const cluster_config& config, node_host& host);

enum class local_certificate : std::uint8_t { server, admin };

/// Does the same for a certificate that an API server host signs itself. The caller sets `use`.
[[nodiscard]] join::renewal_config local_renewal(const cluster_config& config, const pki& keys, local_certificate which,
                                                 node_host& host);

} // namespace troupe::actors::cluster
