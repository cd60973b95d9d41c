#pragma once
#include <string_view>

/// Which requests of an operator belong to its reconciliation, and so count for the faults that interrupt it.
namespace troupe::policies::chaos {

/// Leader election, Events and access reviews go on all the time.
[[nodiscard]] constexpr bool is_reconciliation_write(std::string_view resource, bool is_dry_run) {
  return !is_dry_run && resource != "leases" && resource != "events" && !resource.ends_with("reviews");
}

/// An operator that cannot read its Lease exits.
[[nodiscard]] constexpr bool is_reconciliation_read(std::string_view resource) { return resource != "leases"; }

} // namespace troupe::policies::chaos
