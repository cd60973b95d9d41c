#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/kubelet/port.hpp"
#include "net/http/server.hpp"
#include "tools/troupe/pki.hpp"
#include <memory>

/// Where a node answers as a kubelet does, for Prometheus and metrics-server.
namespace troupe::tools {

/// Listens for them: at Kubernetes' usual port, or at any free one where another node of this machine has that. Fills
/// `config.kubelet_port`. Null where the node runs nothing, or nobody may listen.
[[nodiscard]] std::unique_ptr<net::http::server>
serve_kubelet(actors::cluster::cluster_config& config, const pki& keys,
              const std::shared_ptr<actors::kubelet_port::entrance>& entry);

/// Who answers there.
[[nodiscard]] actors::supervisor::child_spec kubelet_port(const actors::cluster::cluster_config& config,
                                                          const actors::environment_ptr& env,
                                                          const actors::directory::directory_actor& directory,
                                                          const std::shared_ptr<actors::kubelet_port::entrance>& entry);

} // namespace troupe::tools
