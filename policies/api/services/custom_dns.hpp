#pragma once
#include "policies/api/json.hpp"
#include "policies/text/address_span.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <string>

/// Additional records and name servers for cluster DNS. Users write them in the ConfigMap kube-system/kube-dns. A
/// controller copies valid settings to an annotation of the Service kube-dns, which every DNS server already watches.
namespace troupe::policies::services {

inline constexpr std::string_view custom_dns_annotation = "troupe.dev/custom-dns";

struct name_servers {
  std::vector<any_ip> addresses;
  std::uint16_t port = 53;
  bool operator==(const name_servers&) const = default;
};

/// Names are in lower case and have no final dot.
struct custom_dns {
  std::map<std::string, std::vector<any_ip>, std::less<>> hosts;
  std::map<ip_address, std::string> host_names; ///< The first name of each address
  /// By domain. The empty domain has the servers that replace those of the host.
  std::map<std::string, name_servers, std::less<>> forwarded;

  /// Returns the entry of the longest domain in `forwarded` that contains `name`, or null.
  [[nodiscard]] const std::pair<const std::string, name_servers>* servers_for(std::string_view name) const;
};

/// Parses the ConfigMap's `data`, which has the keys `hosts`, `stubDomains` and `upstreamNameservers`. No name may be
/// in `cluster_domain`, and no server may be `dns_address`.
[[nodiscard]] error_or<custom_dns> parse_custom_dns(const api::json::object& data, std::string_view cluster_domain,
                                                    std::string_view dns_address);

} // namespace troupe::policies::services
