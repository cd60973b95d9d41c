#pragma once
#include "net/etcd/handler.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <string_view>

namespace troupe::net::etcd {

/// The methods of etcd's services.
enum class method : int {
  range, put, delete_range, txn, compact,
  watch,
  lease_grant, lease_revoke, lease_time_to_live, lease_leases, lease_keep_alive,
  member_list, alarm, status, defragment, hash, hash_kv, snapshot, move_leader,
  /// Known, but not for clients to decide here: members follow the nodes of the cluster.
  refused,
};

/// "/etcdserverpb.KV/Put" and so on.
[[nodiscard]] std::optional<method> find_method(std::string_view path) noexcept;

/// PEM texts.
struct server_tls {
  std::string certificate, key;
  std::string client_ca; ///< empty = clients need no certificate
};

struct server_config {
  std::string host = "127.0.0.1";
  std::uint16_t port = 2379;         ///< 0 = any that is free
  std::optional<server_tls> tls;     ///< without: plain text, and only on a loopback address
  /// Whether the client with this certificate (PEM) may call; null = all whom TLS lets in may. Asked once for each
  /// connection. Everything is refused to others with `permission_denied`.
  std::function<bool(const std::string& certificate_pem)> admits;
  std::size_t request_bytes_max = 1536 << 10; ///< of a request; a gRPC message may have 512 KiB more
  std::size_t buffered_bytes_max = 512 << 20; ///< Of all requests that are being received
  std::size_t calls_max = 16384;     ///< unary calls without an answer; above: `resource_exhausted`
  std::size_t streams_max = 16384;   ///< open streams; above: `resource_exhausted`
};

/// The etcd v3 services over gRPC.
class server {
public:
  /// Listens and serves. `h` must outlive the server. The error is a sentence.
  [[nodiscard]] static error_or<std::unique_ptr<server>> start(const server_config& c, handler& h);
  virtual ~server() = default;
  [[nodiscard]] virtual std::uint16_t port() const = 0;
  /// New connections see this certificate from now on. The error is a sentence, and all stays as it was.
  [[nodiscard]] virtual error_or<> use(const server_tls& renewed) = 0;
  /// Takes no more calls, lets those under way end for so long, then cuts them off. Blocks.
  virtual void stop(std::chrono::milliseconds grace) = 0;
};

/// Whether plain text may be spoken there: 127.0.0.0/8, ::1 and localhost.
[[nodiscard]] bool is_loopback(std::string_view host);

} // namespace troupe::net::etcd
