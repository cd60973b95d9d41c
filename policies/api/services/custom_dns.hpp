#pragma once
#include "policies/api/json.hpp"
#include "policies/text/address_span.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <map>
#include <string>

/// Additional records and name servers for cluster DNS. Users write them in the ConfigMap kube-system/kube-dns. A
/// controller copies valid settings to an annotation of the Service kube-dns, which every DNS server already watches.
namespace troupe::policies::services {

inline constexpr std::string_view custom_dns_annotation = "troupe.dev/custom-dns";

/// In seconds, as in the default Corefiles of kubeadm and kind.
inline constexpr std::uint32_t cluster_dns_ttl = 30;

enum class dns_type : std::uint16_t {
  a = 1,
  ns = 2,
  cname = 5,
  soa = 6,
  ptr = 12,
  txt = 16,
  aaaa = 28,
  srv = 33,
  any = 255
};

enum class dns_outcome {
  outside, ///< The query must be forwarded.
  found,   ///< The answer is empty if the name exists but has no such record.
  no_name,
  failed,
  refused,
};

/// Accepts lowercase names without a final dot.
[[nodiscard]] bool is_dns_name(std::string_view name);
/// Whether a record of this type can have this content.
[[nodiscard]] bool is_dns_value(dns_type type, std::string_view content);
/// The empty domain contains every name.
[[nodiscard]] bool is_in_domain(std::string_view name, std::string_view domain);
/// Replaces each leading `*` label with an ordinary one, because older nodes drop all settings if a name is invalid.
[[nodiscard]] std::string with_wildcard_labels(std::string_view hosts);

/// Returns the entry of the longest domain that contains `name`, or null.
template <class Map>
[[nodiscard]] const typename Map::value_type* closest_domain(const Map& domains, std::string_view name) {
  for (; !domains.empty(); text::take_until(name, '.')) {
    if (const auto found = domains.find(name); found != domains.end()) return &*found;
    if (name.empty()) break;
  }
  return nullptr;
}

struct name_servers {
  std::vector<any_ip> addresses;
  std::uint16_t port = 53;
  /// Adds an address with an optional port. It must not be `dns_address`.
  [[nodiscard]] error_or<> add(std::string_view written, std::string_view dns_address);
  bool operator==(const name_servers&) const = default;
};

/// Names are in lower case and have no final dot.
struct custom_dns {
  std::map<std::string, std::vector<any_ip>, std::less<>> hosts;
  std::map<std::string, std::vector<any_ip>, std::less<>> wildcards; ///< By parent domain
  std::map<ip_address, std::string> host_names;                      ///< The first name of each address
  /// By domain. The empty domain has the servers that replace those of the host.
  std::map<std::string, name_servers, std::less<>> forwarded;

  /// `name` must be a result of `with_wildcard_labels`.
  void add_host(const std::string& name, const any_ip& address);
  /// Returns the addresses of `name` or of its closest wildcard, or null.
  [[nodiscard]] const std::vector<any_ip>* addresses_of(std::string_view name) const;
  /// Returns the entry of the longest domain in `forwarded` that contains `name`, or null.
  [[nodiscard]] const std::pair<const std::string, name_servers>* servers_for(std::string_view name) const;
};

/// Parses the ConfigMap's `data`, which has the keys `hosts`, `stubDomains` and `upstreamNameservers`. No name may be
/// in `cluster_domain`, and no server may be `dns_address`.
[[nodiscard]] error_or<custom_dns> parse_custom_dns(const api::json::object& data, std::string_view cluster_domain,
                                                    std::string_view dns_address);

} // namespace troupe::policies::services
