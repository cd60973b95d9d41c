#pragma once
#include "policies/dns/dns_answer.hpp"

namespace troupe::policies::services {

/// Returns the entries of a hosts file that have the form host.*.internal. By convention, they name the machine on
/// which a node's container runs. The first address of a name applies, and loopback addresses are skipped.
[[nodiscard]] node_hosts machine_names_in(std::string_view hosts_file);

} // namespace troupe::policies::services
