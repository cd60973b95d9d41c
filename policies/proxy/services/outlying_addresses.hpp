#pragma once
#include "policies/api/object.hpp"
#include "policies/text/address_span.hpp"
#include <map>
#include <set>

namespace troupe::policies::services {

/// The cluster IPs that are not in the cluster's own range, but in that of another ServiceCIDR. Nodes serve them one by
/// one, so that a range takes from the network around them no more than its services have.
class outlying_addresses {
public:
  explicit outlying_addresses(std::string_view own_range = {}) : own_(parse_span(own_range)) {}

  /// Takes in a service as it is now; null: it is gone.
  void set(const api::object_key& key, const api::object* service);
  void clear() noexcept { of_services_.clear(); }
  [[nodiscard]] std::set<ipv4> all() const;

private:
  std::optional<address_span> own_;
  std::map<api::object_key, ipv4> of_services_;
};

} // namespace troupe::policies::services
