#pragma once
#include "actors/cluster/join/renewal.hpp"
#include "tools/troupe/pki.hpp"

namespace troupe::tools {

/// How a control-plane node renews the certificate that its API server shows: it signs it itself, with the CA that all
/// of them have, for the names and addresses of `config`, and keeps the pair in `<data-dir>/pki`. What is done with it
/// (`use`) is for the caller to say.
[[nodiscard]] actors::join::renewal_config server_renewal(const actors::cluster::cluster_config& config,
                                                          const pki& keys);

} // namespace troupe::tools
