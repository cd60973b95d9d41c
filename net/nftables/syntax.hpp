#pragma once
#include "net/nftables/transaction.hpp"

/// Prints commands in the syntax of `nft`, for messages and for tests that compare our encoding with that of `nft`.
namespace troupe::net::nftables {

/// Returns the family and the name, such as "inet filter".
[[nodiscard]] std::string to_text(const table_id& table);
[[nodiscard]] std::string to_text(const command& one);
/// Returns one line for each command.
[[nodiscard]] std::string to_text(const transaction& all);

} // namespace troupe::net::nftables
