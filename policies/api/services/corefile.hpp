#pragma once
#include "policies/api/cel/pattern.hpp"
#include "policies/api/services/custom_dns.hpp"

/// The part of CoreDNS's configuration that cluster DNS supports. Names are in lower case and have no final dot.
namespace troupe::policies::services {

/// Has the data of the ConfigMaps coredns and coredns-custom, on the Service kube-dns. Older nodes ignore it.
inline constexpr std::string_view corefile_annotation = "troupe.dev/coredns";
/// Both DNS annotations together must stay below the limit of 256 KiB.
inline constexpr std::size_t corefile_bytes_max = 100 << 10;
inline constexpr std::uint32_t coredns_default_ttl = 3600;

[[nodiscard]] constexpr bool is_coredns_config_map(std::string_view ns, std::string_view name) {
  return ns == "kube-system" && (name == "coredns" || name == "coredns-custom");
}

struct dns_rewrite {
  enum class match : std::uint8_t { exact, prefix, suffix, substring, regex };
  match kind = match::exact;
  std::string from{}, to{}; ///< With a final dot
  std::optional<cel::pattern> regex{};
  bool stop = true;
};

struct dns_value {
  dns_type type = dns_type::a;
  std::string content; ///< In a template, "{1}" stands for the first group of the match.
  std::uint32_t ttl = coredns_default_ttl;
};

struct dns_template {
  dns_type type = dns_type::any;
  std::vector<std::string> zones{};
  std::optional<cel::pattern> regex{};
  std::vector<dns_value> answers{};
  dns_outcome outcome = dns_outcome::found;
  std::vector<std::string> fallthrough_zones{};
};

/// Every name between a record and the zone's origin has an entry.
using dns_zone = std::map<std::string, std::vector<dns_value>, std::less<>>;

struct dns_server_block {
  std::vector<dns_rewrite> rewrites;
  std::vector<dns_template> templates;
  custom_dns custom; ///< An empty list of servers stands for the default servers.
  std::map<std::string, dns_zone, std::less<>> zones;
  std::vector<std::string> hosts_zones, hosts_fallthrough_zones;
  std::uint32_t hosts_ttl = coredns_default_ttl;
  std::uint32_t ttl_max = UINT32_MAX; ///< Set by `cache`
  bool forwards = false;
};

struct corefile {
  std::map<std::string, dns_server_block, std::less<>> blocks; ///< By zone. The root zone is the empty string.
  std::vector<std::string> warnings;                           ///< Each starts with a key and a colon.
};

/// Parses the keys `Corefile`, `*.server` and `*.override`, and the keys that they refer to. Anything invalid or
/// unsupported is skipped with a warning. `cluster_domain` and `dns_address` are empty if they are unknown.
[[nodiscard]] corefile parse_corefile(const api::json::object& data, std::string_view cluster_domain = {},
                                      std::string_view dns_address = {});

} // namespace troupe::policies::services
