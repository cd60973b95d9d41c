#pragma once
#include "net/nftables/transaction.hpp"
#include "policies/text/error.hpp"

namespace troupe::net::nftables {

enum class ways : std::uint8_t { both, out };

/// Commands by which this host does not reach these addresses and ranges for a while, nor what they send
/// (`both`) reaches it or its pods. The kernel itself ends it: nobody needs to live for that. `number` tells several of
/// an instance apart. With less than 100 percent only that share of the packets is lost.
[[nodiscard]] error_or<transaction> cut(std::string_view instance, std::uint64_t number,
                                        const std::vector<std::string>& others, ways lost,
                                        std::chrono::milliseconds time, std::uint32_t percent = 100);
/// Commands that end it earlier, or remove what is left of it; fine if it is not there.
[[nodiscard]] transaction mend(std::string_view instance, std::uint64_t number);
/// Commands that end all cuts of an instance among `tables`.
[[nodiscard]] transaction mend_all(std::string_view instance, const std::vector<table_id>& tables);

/// Adds a set of addresses whose elements expire, so that a fault ends even if its table is never deleted.
void add_expiring_set(table_writer& out, const std::string& name, ip_family family, std::vector<interval> addresses,
                      std::chrono::milliseconds time);
/// Matches a random share of the packets.
[[nodiscard]] match share_of_packets(std::uint32_t percent);

} // namespace troupe::net::nftables
