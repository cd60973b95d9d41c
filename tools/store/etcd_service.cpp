#include "tools/store/etcd_service.hpp"
#include "net/certificates/certificate.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>

namespace troupe::tools::store {

etcd_service::~etcd_service() {
  if (server_) server_->stop(std::chrono::seconds(2));
  for (auto& worker : workers_)
    caf::anon_send_exit(worker, caf::exit_reason::user_shutdown);
}

error_or<std::unique_ptr<etcd_service>> etcd_service::start(caf::actor_system& system,
                                                            const actors::store::local_store_actor& store,
                                                            const actors::environment_ptr& environment,
                                                            const actors::etcd::worker_config& worker,
                                                            const net::etcd::server_config& server, unsigned workers) {
  auto out = std::make_unique<etcd_service>();
  for (unsigned n = 0; n < std::max(1u, workers); ++n)
    out->workers_.push_back(system.spawn(actors::etcd::etcd_worker, store, environment, worker));
  out->gateway_ = std::make_unique<actors::etcd::gateway>(out->workers_);
  auto started = net::etcd::server::start(server, *out->gateway_);
  if (!started) return tl::make_unexpected(started.error());
  out->server_ = std::move(*started);
  return out;
}

} // namespace troupe::tools::store
