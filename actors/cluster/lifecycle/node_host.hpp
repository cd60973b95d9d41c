#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/lifecycle/saved_files.hpp"
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/guarded_clock.hpp"
#include "actors/framework/base/task.hpp"
#include "net/certificates/certificate.hpp"
#include "net/certificates/files.hpp"
#include "policies/cluster/interface/join_string.hpp"
#include "policies/cluster/node_address.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/proxy/network/cluster_cidrs.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <optional>

namespace troupe::actors::cluster {

/// What a node reports if it is stopped during its start.
inline constexpr const char* stopped_early = "stopped by a signal before the node was ready";

/// Without a CA, the server is not verified, and the request must not contain a secret.
struct trust {
  std::string authority_pem{};
  std::optional<net::certificates::credential> own{};
};

/// A request to the registrar of one API server host, over a new connection.
struct cluster_request {
  policies::joining::address server;
  trust credentials;
  std::string method;
  std::string path; ///< Below "/troupe/v1/"
  std::string body;
  std::chrono::milliseconds timeout{};
};

struct cluster_response {
  int code = 0;
  std::string body;
  [[nodiscard]] bool ok() const noexcept { return code < 400; }
  /// Returns the message of a Status document, or else the start of the body.
  [[nodiscard]] std::string message() const;
};

/// What an API server reveals to unauthenticated clients.
struct cluster_info {
  std::string authority_pem;
  std::int64_t clock = 0; ///< Unix seconds
  std::string program;    ///< The release
  bool placement = false; ///< It supports component placement.
};
/// Parses the response to "GET ca". Fails unless the CA's key has `ca_hash`, so the CA is authentic whoever sent it.
[[nodiscard]] error_or<cluster_info> cluster_info_in(const error_or<cluster_response>& response,
                                                     const std::string& ca_hash);

using node_disk = net::certificates::disk;
using net::certificates::local_disk;

/// The directories of a node's store members. All methods may throw a `std::runtime_error`.
class node_stores {
public:
  virtual ~node_stores() = default;

  /// Whether any shard has a replica in the data directory, even an incomplete one.
  [[nodiscard]] virtual bool has_replica(const std::string& data_dir) = 0;
  /// Describes what the replica of shard 0 lacks, or returns an empty string.
  [[nodiscard]] virtual std::string missing_part(const std::string& data_dir) = 0;
  /// Does the same for the additional shards of a stopped node.
  [[nodiscard]] virtual std::string missing_shard(const cluster_config& config) = 0;
  /// Returns the path of the node's newest scheduled backup that passes verification, or an empty string.
  /// If the backups are from several lineages, it returns their directory with a trailing slash.
  [[nodiscard]] virtual std::string newest_backup(const cluster_config&) { return {}; }
  /// Records that a new store has no additional shards yet.
  virtual void mark_initialized(const std::string& data_dir) = 0;
  /// Moves all replicas out of the way, so that the node starts empty if it gets the store back.
  virtual void set_aside(const std::string& data_dir) = 0;
  /// Frees enough of the store's disk reserve for one small file.
  virtual void release_reserve(const std::string& data_dir) = 0;
};

/// Everything that the lifecycle needs from the machine, which is real (`local_host`) or simulated. It outlives the
/// node's actors. A method that cannot do its job throws a `command_error`.
class node_host {
public:
  virtual ~node_host() = default;

  [[nodiscard]] virtual guarded_disk& guarded_files() = 0;
  /// A running node must write its files through this disk, because it reverts other changes.
  [[nodiscard]] node_disk& disk() { return guarded_files(); }
  [[nodiscard]] virtual node_stores& stores() = 0;
  /// Returns the wall clock.
  [[nodiscard]] virtual std::chrono::system_clock::time_point now() = 0;
  /// Returns the source of `now`, or null if the host's time has no guard.
  [[nodiscard]] virtual guarded_clock* clock() { return nullptr; }
  /// Call this through `node_context::send`.
  virtual task<error_or<cluster_response>> send(actor_core* caller, cluster_request request) = 0;

  [[nodiscard]] virtual std::string name() = 0;
  /// Returns the release of the binary.
  [[nodiscard]] virtual std::string version() = 0;
  [[nodiscard]] virtual bool is_root() = 0;
  [[nodiscard]] virtual bool has_ipv6() = 0;
  [[nodiscard]] virtual error_or<std::string> time_zone() { return std::string("UTC"); }
  /// Returns the host's addresses, its default routes, and its routes to `peers`.
  [[nodiscard]] virtual policies::cluster::host_network network(const std::vector<text::ip_address>& peers) = 0;
  /// Whether the result of `network` may have changed since the previous call of this method.
  [[nodiscard]] virtual bool network_changed() { return false; }
  /// Opens and closes a TCP connection. It blocks for up to a second.
  [[nodiscard]] virtual error_or<> probe(const std::string& /*address*/, std::uint16_t /*port*/) { return {}; }
  [[nodiscard]] virtual bool port_is_free(const std::string& listen_address, std::uint16_t port) = 0;
  /// Returns the networks that a cluster's CIDRs must avoid.
  [[nodiscard]] virtual std::vector<policies::network::used_network> networks() = 0;
  [[nodiscard]] virtual std::uint64_t free_bytes(const std::string& data_dir) = 0;

  /// Creates the directory if necessary, and returns its canonical path.
  [[nodiscard]] virtual std::string create_data_dir(const std::string& data_dir) = 0;
  /// Whether this process cannot start a node there, because another one runs or the directory is not writable.
  [[nodiscard]] virtual bool is_unavailable(const std::string& data_dir) = 0;
  /// Kills the pods of a stopped node and removes its network setup. With `gracefully`, pods get their grace period.
  virtual void remove_pods(const cluster_config& config, bool gracefully) = 0;
  /// Removes the kubeconfigs and scheduled backups of a node that has lost the API server.
  virtual void remove_admin_access(const cluster_config& config) = 0;
};

/// Lets a task of the lifecycle wait. In an actor, the task is suspended. Before the process has actors, and in
/// commands, `actor` is null and the thread blocks instead.
struct node_context {
  node_host& host;
  actor_core* actor = nullptr;

  [[nodiscard]] task<error_or<cluster_response>> send(cluster_request request) const {
    return host.send(actor, std::move(request));
  }
  /// Without an actor, SIGINT and SIGTERM end the wait. If they are blocked, it throws a `command_error`.
  [[nodiscard]] task<> pause(std::chrono::milliseconds duration) const;
  /// Returns the monotonic clock.
  [[nodiscard]] std::chrono::steady_clock::time_point steady_now() const;
  [[nodiscard]] std::chrono::milliseconds time_until(std::chrono::steady_clock::time_point deadline) const;
};

template <class T> task<> store_outcome(task<T> work, std::optional<error_or<T>>& outcome) {
  try {
    if constexpr (std::is_void_v<T>) {
      co_await work;
      outcome.emplace();
    } else {
      auto value = co_await work;
      outcome.emplace(std::move(value));
    }
  } catch (const command_error& error) {
    outcome.emplace(failure(error.code(), error.what()));
  } catch (const std::runtime_error& error) {
    outcome.emplace(tl::unexpect, error.what());
  }
}

/// Runs a task whose context has no actor, and returns its result or the message of its exception.
template <class T> [[nodiscard]] error_or<T> run_blocking(task<T> work) {
  std::optional<error_or<T>> outcome;
  start_task(store_outcome(std::move(work), outcome));
  invariant(outcome.has_value(), "a task without an actor is never suspended");
  return std::move(outcome).value();
}

} // namespace troupe::actors::cluster
