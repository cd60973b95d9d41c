#pragma once
#include "policies/api/object.hpp"
#include "policies/api/status.hpp"
#include "policies/apiserver/strategy/context.hpp"
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::strategy {

/// Addresses and ports that services may get. One IPv4 range: the cluster is single-stack.
struct service_network {
  std::uint32_t base = 0x0A600000; ///< 10.96.0.0 in host order
  int prefix = 12;                 ///< bits, 8 to 30
  int node_port_first = 30000;
  int node_port_last = 32767; ///< inclusive
  /// "10.96.0.0/12"; empty if the text is no IPv4 CIDR or the prefix is out of bounds.
  [[nodiscard]] static std::optional<service_network> parse(std::string_view cidr);
  [[nodiscard]] std::string cidr() const;
};

/// What existing services hold. State built from services only, so that it can be rebuilt from the store at any time.
class service_allocations {
public:
  void add(const api::json::object& service);
  void remove(const api::json::object& service);
  [[nodiscard]] bool holds_address(std::uint32_t address) const { return addresses_.contains(address); }
  [[nodiscard]] bool holds_port(int port) const { return ports_.contains(port); }
  [[nodiscard]] std::size_t address_count() const noexcept { return addresses_.size(); }

private:
  void count(const api::json::object& service, int by);
  std::map<std::uint32_t, int> addresses_; ///< address to number of holders, never 0
  std::map<int, int> ports_;               ///< node port to number of holders, never 0
};

/// Finds what is wrong with addresses and families that were asked for.
using address_rules = std::function<api::field_errors(const api::json::object& service)>;

/// Fills clusterIP(s), ipFamilies, ipFamilyPolicy, node ports and the health check port of a service that is created
/// (`old` is null) or updated, keeping what the old one holds. Random choices prefer the upper band of a range, so
/// that the lower one stays free for values that users ask for (Kubernetes service IP and node port reservation).
/// Fails with 422 in Kubernetes' words when a wanted value is taken or out of range, or the range is full (500).
/// What `rules` complain of comes first.
/// Make it and the store's write one step: two services must not be allocated from the same view at once.
[[nodiscard]] api::result<void> allocate_service(api::json::object& body, const api::json::object* old,
                                                 const service_allocations& held, const service_network& network,
                                                 const random_source& random, const address_rules& rules = {});

/// Keeps the address of an IPAddress from services, unless it is of one.
void hold_address(service_allocations& held, const api::object& address);
[[nodiscard]] bool is_held(const service_allocations& held, std::string_view address);

/// As `allocate_service`, from the first of these ServiceCIDRs that is ready and has the wanted address or a free one.
/// Nothing, and `body` as it was, if there is none.
[[nodiscard]] std::optional<api::result<void>>
allocate_in_ranges(api::json::object& body, const api::json::object* old, const service_allocations& held,
                   service_network network, const std::vector<api::object_ptr>& ranges, const random_source& random,
                   const address_rules& rules = {});

} // namespace troupe::policies::strategy
