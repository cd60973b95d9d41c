#pragma once
#include "policies/dns/dns_answer.hpp"
#include "policies/dns/dns_clients.hpp"
#include <iosfwd>

namespace troupe::policies::services {

/// The input from which another process of the same binary gives the same DNS answers.
struct dns_snapshot {
  std::string domain{};
  dns_clients clients{};
  api::object_table services{}, slices{}, namespaces{};
  node_hosts nodes{};
};

/// Writes one line for each item. Only the EndpointSlices of headless Services are included.
void write_snapshot(std::ostream& out, const dns_snapshot& snapshot);
/// Returns nothing if the input is incomplete or malformed.
[[nodiscard]] std::optional<dns_snapshot> read_snapshot(std::istream& in);

} // namespace troupe::policies::services
