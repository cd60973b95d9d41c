#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/diagnostics/chaos/means.hpp"
#include "actors/framework/health/reporter.hpp"
#include "net/discovery/secret.hpp"
#include "tools/troupe/actor_queries.hpp"
#include "tools/troupe/pki.hpp"
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tl/expected.hpp>

namespace troupe::tools {

/// All components of a cluster member in this process.
class cluster_process {
public:
  /// Starts everything; `ready` runs on some thread once the API answers and the objects that every cluster has exist.
  /// With `discovery` a control-plane node answers to nodes of its LAN that know the secret, with `seams`
  /// administrators may break this node on purpose. The error is a sentence for the operator.
  [[nodiscard]] static tl::expected<std::unique_ptr<cluster_process>, std::string>
  start(actors::cluster::cluster_config config, const pki& keys, std::function<void()> ready,
        std::optional<net::discovery::keys> discovery = {}, std::shared_ptr<actors::chaos::seams> seams = {});
  ~cluster_process();

  /// With the port that was really taken.
  [[nodiscard]] const actors::cluster::cluster_config& config() const noexcept;
  /// Writes new admin credentials to the kubeconfigs. It may block, and is called again after an error.
  using credential_publisher = std::function<tl::expected<void, std::string>(const net::certificates::credential&)>;
  /// From now on, renews the administrator's certificate long before it expires. Only for an API server host.
  void renew_admin_certificate(const pki& keys, credential_publisher publish);
  /// Ends requests and components in order. Containers run on.
  void stop();
  /// Blocks until a component gave up for good, or `stop` was called; the reason.
  [[nodiscard]] bool failed() const noexcept;
  /// The cluster has said that this node was taken out of it.
  [[nodiscard]] bool removed() const noexcept;
  /// The node's placement has changed in a way that only a new process can apply.
  [[nodiscard]] bool must_restart() const noexcept;
  /// Whether the node has used its saved state, because the control plane was unreachable at its start.
  [[nodiscard]] bool started_offline() const noexcept;
  /// Which other nodes it waits for before it can be ready; empty: for none. Blocks for a moment.
  [[nodiscard]] std::string awaited() const;
  /// Whether this process's node can run pods. Blocks for a moment.
  [[nodiscard]] node_readiness readiness() const;
  /// Reports the problems of code that runs outside the actors.
  [[nodiscard]] const actors::health::reporter& problems() const noexcept;

private:
  struct impl;
  explicit cluster_process(std::unique_ptr<impl> i);
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::tools
