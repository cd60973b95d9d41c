#pragma once
#include "policies/api/object.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/address_span.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::policies::load_balancer {

/// The addresses that the built-in load balancer hands out, in order.
using address_pool = std::vector<services::address_span>;

/// Prefixes, ranges and single addresses with commas between. The first address of a prefix is left out, and for IPv4
/// the last: they are those of the network itself where the prefix is a whole one.
[[nodiscard]] error_or<address_pool> parse_pool(std::string_view list);

inline constexpr std::string_view builtin_class = "troupe.dev/load-balancer";
/// Services with the same value may have one address, if their ports differ.
inline constexpr std::string_view sharing_annotation = "troupe.dev/shared-address";
/// Of so many nodes the addresses are given to a Service.
inline constexpr std::size_t node_addresses_max = 16;

struct port {
  std::string protocol;
  std::int64_t number = 0;
  auto operator<=>(const port&) const = default;
};

/// Which Service has which addresses and ports: the decisions of the built-in provider. It keeps nothing that the
/// statuses of the Services do not tell a new one. Where these have the same twice, the first that asks keeps it.
class address_book {
public:
  explicit address_book(address_pool pool = {}) : pool_(std::move(pool)) {}

  /// What the status of a Service says, whoever wrote it. All are observed before the first request.
  void observe(corev1::service service);
  /// The Service is gone.
  void forget(std::string_view uid);
  /// The addresses and TCP ports that members of the cluster use themselves.
  void reserve(std::set<services::any_ip> addresses, std::set<std::int64_t> ports);
  /// The protocols of the listeners of all Gateways, by their node ports.
  void set_gateway_ports(std::map<std::int64_t, std::string> protocols);

  /// The answer to `ensureLoadBalancer`.
  [[nodiscard]] api::json::object ensure(const api::json::object& request);
  void release(std::string_view uid);
  /// Services that would get another answer now, once each.
  [[nodiscard]] std::set<api::object_key> take_woken();

  [[nodiscard]] std::size_t granted() const noexcept { return granted_.size(); }
  [[nodiscard]] std::size_t waiting() const noexcept { return waiting_.size(); }

private:
  struct claim {
    api::object_key service;
    std::vector<services::any_ip> addresses;
    std::set<port> ports;
    bool on_nodes = false; ///< its ports are taken on all nodes, whichever of them it lists just now
    std::string sharing;   ///< who has the same, and not the empty one, may share its addresses
    bool operator==(const claim&) const = default;
  };
  using claims = std::map<std::string, claim, std::less<>>; ///< by uid

  static claim claim_of(corev1::service service);
  static bool clash(const claim& one, const claim& other);
  [[nodiscard]] const claim* held_by(std::string_view uid) const;
  /// The claims that this Service has to give way to.
  [[nodiscard]] std::vector<const claim*> rivals_of(std::string_view uid) const;
  /// Fails if the nodes reserve one of the ports.
  [[nodiscard]] error_or<> check_reserved_ports(const claim& wanted, const api::json::array& nodes) const;
  /// Fails if the Service needs a port on which the nodes serve Ingresses, and may not have it.
  [[nodiscard]] error_or<> check_ingress_ports(corev1::service service, const api::json::array& nodes) const;
  [[nodiscard]] error_or<claim> from_nodes(corev1::service service, const api::json::array& nodes) const;
  [[nodiscard]] error_or<claim> from_pool(corev1::service service, const address_pool& pool,
                                          const api::json::array& nodes) const;
  [[nodiscard]] api::json::object refuse(corev1::service service, const api::json::array& nodes,
                                         const std::string& why);
  /// Whether the Service keeps its addresses although an annotation requests others.
  [[nodiscard]] bool defers_request(corev1::service service, const address_pool& pool) const;
  void wake_waiting();

  address_pool pool_;
  claims seen_, granted_; ///< by statuses, and by answers of this book, which go before
  std::set<services::any_ip> member_addresses_;
  std::set<std::int64_t> member_ports_;
  std::map<std::int64_t, std::string> gateway_ports_;
  std::map<std::string, api::object_key, std::less<>> waiting_;
  std::set<api::object_key> woken_;
  /// By UID, the unchanged annotation of each Service that already had pool addresses when it was first observed.
  std::map<std::string, std::string, std::less<>> inherited_requests_;
};

/// The pool addresses that a Service requests, in its spec or with the annotations of MetalLB, kube-vip or Cilium. The
/// views refer to the Service.
struct address_request {
  std::string_view source = "loadBalancerIP"; ///< The field or annotation that has `addresses`
  std::vector<std::string_view> addresses{};
  std::string_view sharing_key{};
};

[[nodiscard]] address_request address_request_of(corev1::service service);

/// Returns a warning about the annotations of those controllers that have no effect, or an empty string.
[[nodiscard]] std::string ignored_annotations(corev1::service service, bool has_pool);

} // namespace troupe::policies::load_balancer
