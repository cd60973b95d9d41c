#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/store/etcd/gateway.hpp"
#include "actors/store/etcd/listener.hpp"
#include "actors/store/etcd/worker.hpp"
#include "net/etcd/server.hpp"
#include "policies/text/error.hpp"
#include <caf/fwd.hpp>
#include <memory>
#include <vector>

namespace troupe::tools::store {

/// The etcd v3 API of a store that runs in this process.
class etcd_service {
public:
  /// So many workers for `store`, at least one, and a server that hands them its calls in turns. They end with the
  /// store. The error is a sentence. `system` must outlive the service.
  [[nodiscard]] static error_or<std::unique_ptr<etcd_service>>
  start(caf::actor_system& system, const actors::store::local_store_actor& store,
        const actors::environment_ptr& environment, const actors::etcd::worker_config& worker,
        const net::etcd::server_config& server, unsigned workers);
  /// Lets calls under way end for a moment.
  ~etcd_service();
  [[nodiscard]] std::uint16_t port() const noexcept { return server_->port(); }

private:
  std::vector<actors::etcd::worker_actor> workers_;
  std::unique_ptr<actors::etcd::gateway> gateway_;
  std::unique_ptr<net::etcd::server> server_;
};

using actors::etcd::is_master;

} // namespace troupe::tools::store
