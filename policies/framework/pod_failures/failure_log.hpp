#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/pod_failures/failure_report.hpp"
#include "policies/text/ip.hpp"
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace troupe::policies::pod_failures {

using moment = std::chrono::steady_clock::time_point;

/// Nodes exchange these numbers, so add new kinds at the end.
enum class failure_kind : std::uint8_t {
  lookup,   ///< The subject is a DNS name, and the detail is the error.
  search,   ///< The same, but the resolver may still succeed with another search domain.
  request,  ///< The subject is JSON with the attributes of an access review.
  egress,   ///< The pod's own policies dropped its connection. The subject is the peer, and the detail is "80/TCP".
  ingress,  ///< The destination's policies dropped the pod's connection.
  incoming, ///< The pod's own policies dropped a connection to it.
};

struct failure {
  failure_kind kind{};
  std::string key{}; ///< Failures of one kind with the same key are repetitions.
  std::string subject{}, detail{};
  moment first{}, last{};
  moment previous{};       ///< The value of `last` before `count` increased
  std::uint32_t count = 1; ///< Increases at most once per second, so that a burst counts as one failure.
};

/// Keeps the recent failures of many owners. When it is full, the owner with the most failures loses its oldest one.
class failure_buffer {
public:
  static constexpr std::size_t per_kind_max = 8; ///< For each owner
  static constexpr std::chrono::hours retention{1};

  explicit failure_buffer(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  void add(const std::string& owner, failure entry, moment now);
  void erase(const std::string& owner, failure_kind kind, std::string_view key);
  void erase(const std::string& owner);
  void expire(moment now);
  [[nodiscard]] const failure* find(const std::string& owner, failure_kind kind, std::string_view key) const;
  /// The newest failure is the last.
  [[nodiscard]] std::span<const failure> of(const std::string& owner) const;
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

private:
  using owner_map = std::map<std::string, std::vector<failure>>;
  void remove(owner_map::iterator owner, const failure& entry);

  owner_map owners_; ///< No list is empty.
  std::size_t bytes_max_, bytes_ = 0;
};

struct dropped_connection {
  text::ip_address source{}, destination{};
  std::string port{};     ///< "80/TCP"
  bool by_egress = false; ///< Otherwise the destination's policies dropped it.
};

/// The failed DNS lookups, denied API requests and dropped connections of pods, as one process has seen them.
class failure_log {
public:
  /// The kubelet calls this before the pod's first container starts. The API learns the addresses later.
  void assign(const std::string& uid, const std::vector<std::string>& ips, const std::vector<std::string>& searches,
              moment now);
  /// The pod is about to lose its addresses. Its failures remain.
  void release(std::string_view uid, moment now);
  void forget(const std::string& uid);

  /// Takes the result of an A or AAAA query. An empty `error` means success, which removes the name's failures.
  void add_lookup(const text::ip_address& client, std::string_view query, text::ip_family family,
                  std::string_view error, moment now);
  /// `attributes` are the resourceAttributes or nonResourceAttributes of an access review.
  void add_denial(const std::string& uid, api::json::object attributes, moment now);
  void add_drop(const dropped_connection& drop, moment now);

  /// The keys of `pods` are UIDs.
  [[nodiscard]] failure_report report(const api::keyed_documents<pod_addresses>& pods, moment now);

  bool serves_dns = false;  ///< The queries of local pods reach this process with their own source addresses.
  std::string drop_error{}; ///< Why dropped connections are not recorded

private:
  struct address_lease {
    std::string uid;
    std::vector<std::string> searches;
    text::ip_family family; ///< Only queries for this family count. Many names have no IPv6 address.
    moment since;
    std::optional<moment> until{};
  };
  [[nodiscard]] const address_lease* holder_of(const text::ip_address& address) const;

  std::map<text::ip_address, address_lease> leases_;
  failure_buffer by_uid_{1 << 20};
  /// For clients that may be on other nodes. It is separate, so that external clients cannot displace local pods.
  failure_buffer by_address_{256 << 10};
};

} // namespace troupe::policies::pod_failures
