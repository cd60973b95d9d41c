#pragma once
#include "policies/text/address_span.hpp"
#include <tl/expected.hpp>

namespace troupe::policies::load_balancer {

/// The addresses that the built-in load balancer hands out, in order.
using address_pool = std::vector<services::address_span>;

/// Prefixes, ranges and single addresses with commas between. The first address of a prefix is left out, and for IPv4
/// the last: they are those of the network itself where the prefix is a whole one.
[[nodiscard]] tl::expected<address_pool, std::string> parse_pool(std::string_view list);

} // namespace troupe::policies::load_balancer
