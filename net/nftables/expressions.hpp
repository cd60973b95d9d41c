#pragma once
#include "net/nftables/objects.hpp"
#include "net/nftables/transaction.hpp"
#include <functional>

namespace troupe::net::nftables {

/// The kernel replaces the placeholder with a number.
inline constexpr const char* anonymous_set_name = "__set%d";

/// Creates the anonymous set for a match with several ranges, and returns its ID within the transaction.
using anonymous_set_maker = std::function<std::uint32_t(const match&)>;

/// Whether the kernel compares the operand by order, which needs network byte order.
[[nodiscard]] bool has_proper_range(const match& test);
[[nodiscard]] int verdict_code(verdict_kind kind);

/// Compiles statements to the expressions that `nft` would use, so that every version of `nft` can list them.
void add_expressions(nftnl_rule* rule, table_family family, const statements& body,
                     const anonymous_set_maker& make_set);

} // namespace troupe::net::nftables
