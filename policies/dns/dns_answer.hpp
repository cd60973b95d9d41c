#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/services/corefile.hpp"
#include "policies/text/address.hpp"
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::services {

/// A named port of a service or endpoint; `key` is "_name._protocol" in lower case.
struct dns_port {
  std::string key;
  std::uint16_t number = 0;
};

struct dns_endpoint {
  std::string host; ///< its hostname, or its address with dashes
  ip_address address;
  std::shared_ptr<const std::vector<dns_port>> ports; ///< sorted by key; shared by the endpoints of one slice
};

/// What the DNS knows of one service.
struct dns_service {
  std::vector<ip_address> cluster_ips; ///< none: headless
  std::string external_name;           ///< of type ExternalName, without a last dot
  std::vector<dns_port> ports;
  std::vector<dns_endpoint> endpoints; ///< of headless services, sorted by host
};

/// The cluster's names as one immutable value: readers on other threads hold a pointer to it while the next one is
/// made.
struct dns_index {
  std::string domain = "cluster.local"; ///< lower case
  std::map<std::string, std::map<std::string, std::shared_ptr<const dns_service>>, std::less<>>
      services;                                  ///< namespace, name
  std::set<std::string, std::less<>> namespaces; ///< those that exist
  std::map<ip_address, std::string> names;       ///< of addresses of services and headless endpoints
  custom_dns custom;
  corefile coredns;
  api::object_ptr settings_source; ///< The Service that `coredns` was parsed from
};

/// The service as the DNS sees it: headless endpoints are those that are ready, or all that are published.
[[nodiscard]] std::shared_ptr<const dns_service> dns_service_of(const api::object& service,
                                                                const std::vector<api::object_ptr>& slices);

/// The addresses that the names of Nodes resolve to.
using node_hosts = std::map<std::string, std::vector<any_ip>>;
/// Uses the internal addresses. It ignores the Hostname address, with which a node could claim any name.
[[nodiscard]] node_hosts node_hosts_of(const api::object_table& nodes);

/// All names of the cluster. A namespace without services exists all the same: pod names in it are answered.
/// `previous` must have the same domain. It saves compiling an unchanged Corefile again.
[[nodiscard]] std::shared_ptr<const dns_index>
make_dns_index(std::string_view domain, const api::object_table& services, const api::object_table& slices,
               const api::object_table& namespaces, const node_hosts& nodes = {}, const dns_index* previous = nullptr);

// What names of a cluster mean: the Kubernetes DNS specification, version 1.1.0.

/// `target` is a name for CNAME, NS, PTR and SRV, text for TXT, and seven words for SOA. Names have no final dot.
struct dns_record {
  std::string name;
  dns_type type = dns_type::a;
  ip_address address; ///< Of an A or AAAA record
  std::uint16_t port = 0, weight = 0;
  std::string target;
  std::uint32_t ttl = cluster_dns_ttl;
};

struct dns_answer {
  dns_outcome outcome = dns_outcome::outside;
  std::vector<dns_record> answers, additionals;
  std::string follow;      ///< ExternalName: addresses of this name belong to the answer, too
  std::string rewritten{}; ///< If set, this name is forwarded instead of the name in the query.
};

/// `name` in any case, without a last dot; `type` is the number of the wire. Records have the name as it was asked.
[[nodiscard]] dns_answer answer_dns(const dns_index& index, std::string_view name, std::uint16_t type);

struct dns_upstream {
  std::string id;              ///< Identifies the rule across changes of its servers.
  const name_servers* servers; ///< Points into the index.
};

/// Returns the servers for `name`, which is `asked` after rewrites, or nothing for the servers of the host.
[[nodiscard]] std::optional<dns_upstream> upstream_for(const dns_index& index, std::string_view asked,
                                                       std::string_view name);

} // namespace troupe::policies::services
