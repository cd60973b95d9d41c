#pragma once
#include "net/nftables/transaction.hpp"

namespace troupe::net::nftables {

/// Encodes a transaction as netlink messages. The sequence number of a message is the position of its command, from 1.
[[nodiscard]] std::string encode_batch(const transaction& changes);

} // namespace troupe::net::nftables
