#pragma once
#include "policies/api/object.hpp"
#include "policies/api/status.hpp"
#include "policies/apiserver/strategy/context.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::strategy {

struct node_port_range {
  int first = 30000;
  int last = 32767; ///< inclusive
  /// Accepts FIRST-LAST, FIRST+OFFSET and a single port.
  [[nodiscard]] static std::optional<node_port_range> parse(std::string_view input);
};

/// Addresses and ports that services may get.
struct service_network {
  /// One for each family of the cluster, the primary one first. The default is 10.96.0.0/12.
  std::vector<network::subnet> cidrs{{0x0A600000, 12}};
  std::vector<network::subnet> additional{}; ///< Of other ServiceCIDRs
  node_port_range node_ports{};
  /// Parses a dual-stack list. Prefix lengths are 8 to 30 for IPv4 and 64 to 126 for IPv6.
  [[nodiscard]] static std::optional<service_network> parse(std::string_view list);
  [[nodiscard]] bool has(text::ip_family family) const;
};

/// What existing services hold. State built from services only, so that it can be rebuilt from the store at any time.
class service_allocations {
public:
  void add(const api::json::object& service);
  void remove(const api::json::object& service);
  [[nodiscard]] bool holds_address(const text::ip_address& address) const { return addresses_.contains(address); }
  [[nodiscard]] bool holds_port(int port) const { return ports_.contains(port); }
  [[nodiscard]] std::size_t address_count() const noexcept { return addresses_.size(); }

private:
  void count(const api::json::object& service, int by);
  std::map<text::ip_address, int> addresses_; ///< address to number of holders, never 0
  std::map<int, int> ports_;                  ///< node port to number of holders, never 0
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

/// Returns the network with the CIDRs of the ServiceCIDRs that are ready.
[[nodiscard]] service_network with_ranges(service_network network, const std::vector<api::object_ptr>& ranges);

/// Completes `ipFamilyPolicy` and `ipFamilies` in the spec of a Service that is not of type ExternalName, and removes
/// the secondary family when an update sets the policy to SingleStack. `old` is the previous spec, or null.
[[nodiscard]] api::field_errors set_ip_families(api::json::object& spec, const api::json::object* old,
                                                const service_network& network);

} // namespace troupe::policies::strategy
