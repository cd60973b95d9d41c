#include "tools/store/etcd_service.hpp"
#include "actors/store/etcd/gateway.hpp"
#include "net/certificates/certificate.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>

namespace troupe::tools::store {

namespace {
constexpr auto stop_grace = std::chrono::seconds(2);
} // namespace

struct etcd_service::impl {
  std::vector<actors::etcd::worker_actor> workers;
  std::unique_ptr<actors::etcd::gateway> gateway;
  std::unique_ptr<net::etcd::server> server;

  ~impl() {
    if (server) server->stop(stop_grace);
    for (auto& f : workers)
      caf::anon_send_exit(f, caf::exit_reason::user_shutdown);
  }
};

etcd_service::etcd_service(std::unique_ptr<impl> i) : impl_(std::move(i)) {}
etcd_service::~etcd_service() = default;
std::uint16_t etcd_service::port() const noexcept { return impl_->server->port(); }

tl::expected<std::unique_ptr<etcd_service>, std::string>
etcd_service::start(caf::actor_system& system, const actors::store::local_store_actor& store,
                    const actors::environment_ptr& environment, const actors::etcd::worker_config& worker,
                    const net::etcd::server_config& server, unsigned workers) {
  auto i = std::make_unique<impl>();
  for (unsigned n = 0; n < std::max(1u, workers); ++n)
    i->workers.push_back(system.spawn(actors::etcd::etcd_worker, store, environment, worker));
  i->gateway = std::make_unique<actors::etcd::gateway>(i->workers);
  auto started = net::etcd::server::start(server, *i->gateway);
  if (!started) return tl::make_unexpected(started.error());
  i->server = std::move(*started);
  return std::unique_ptr<etcd_service>(new etcd_service(std::move(i)));
}

bool is_master(const std::string& certificate_pem) {
  auto facts = net::certificates::inspect(certificate_pem);
  if (!facts) return false;
  auto& groups = facts->organizations;
  return std::find(groups.begin(), groups.end(), "system:masters") != groups.end();
}

} // namespace troupe::tools::store
