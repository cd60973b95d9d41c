#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/store/etcd/gateway.hpp"
#include "actors/store/etcd/listener.hpp"
#include "actors/store/etcd/worker.hpp"
#include "net/etcd/server.hpp"
#include "policies/text/error.hpp"
#include <caf/fwd.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace troupe::tools::store {

struct serve_settings {
  std::string data_dir;
  std::string listen = "127.0.0.1:2379"; ///< HOST:PORT; [HOST]:PORT for IPv6
  std::string name = "default";
  std::string certificate, key, client_ca; ///< files; all empty = plain text
  std::uint64_t request_bytes_max = 1536 << 10;
  int operations_max = 128;
  std::uint64_t quota_bytes = std::uint64_t(2) << 30; ///< 0 = none
  std::uint64_t history_seconds = 0;    ///< older history is compacted; 0 = only on request
  std::uint64_t cache_mb = 128;         ///< memory for blocks that were read, and for versions written lately
  std::string log_level = "info";
};

using actors::etcd::endpoint, actors::etcd::parse_endpoint;

/// Serves until SIGINT or SIGTERM. The exit status.
[[nodiscard]] int serve_etcd(const serve_settings& s);

/// A store of one member and its etcd worker.
class etcd_process {
public:
  /// Answers when clients are served. The error is a sentence.
  [[nodiscard]] static error_or<std::unique_ptr<etcd_process>> start(const serve_settings& s);
  ~etcd_process();
  [[nodiscard]] std::uint16_t port() const noexcept;
  /// The store gave up.
  [[nodiscard]] bool failed() const noexcept;

private:
  struct impl;
  explicit etcd_process(std::unique_ptr<impl> i);
  std::unique_ptr<impl> impl_;
};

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
