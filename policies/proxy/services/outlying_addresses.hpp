#pragma once
#include "policies/api/object.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <map>
#include <set>

namespace troupe::policies::services {

/// The cluster IPs that are not in the cluster's own range, but in that of another ServiceCIDR. Nodes serve them one by
/// one, so that a range takes from the network around them no more than its services have.
class outlying_addresses {
public:
  explicit outlying_addresses(std::string_view own_cidrs = {}) : own_(network::parse_subnets(own_cidrs)) {}

  /// Takes in a service as it is now; null: it is gone.
  void set(const api::object_key& key, const api::object* service);
  void clear() noexcept { of_services_.clear(); }
  [[nodiscard]] std::set<ip_address> all() const;

private:
  std::vector<network::subnet> own_;
  std::map<api::object_key, std::vector<ip_address>> of_services_;
};

} // namespace troupe::policies::services
