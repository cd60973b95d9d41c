#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/store/etcd/entrance.hpp"
#include "net/etcd/server.hpp"
#include "tools/troupe/pki.hpp"
#include <memory>
#include <string>
#include <tl/expected.hpp>

/// The switch that serves the etcd API of a cluster's store from a node of it (docs/internals/decisions/0006).
namespace troupe::tools {

/// Why this node can't serve it as `config` says; empty: it can, or need not.
[[nodiscard]] std::string etcd_refusal(const actors::cluster::cluster_config& config);

/// Listens as `config.etcd_listen` says, with TLS, and hands calls of the cluster's administrators to `entry`. Fills
/// `config.etcd_url`. The error is a sentence.
[[nodiscard]] tl::expected<std::unique_ptr<net::etcd::server>, std::string>
serve_etcd_api(actors::cluster::cluster_config& config, const pki& keys,
               const std::shared_ptr<actors::etcd::entrance>& entry);

/// Who answers there.
[[nodiscard]] actors::supervisor::child_spec etcd_pool(const actors::cluster::cluster_config& config,
                                                       const actors::environment_ptr& env,
                                                       const actors::directory::directory_actor& directory,
                                                       const std::shared_ptr<actors::etcd::entrance>& entry);

} // namespace troupe::tools
