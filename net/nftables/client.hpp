#pragma once
#include "net/nftables/transaction.hpp"
#include "policies/text/error.hpp"

/// Programs nftables over netlink, in the network namespace of the calling thread. No `nft` is involved, because it
/// reads every table of the host and crashes on sets from a newer version. All functions block.
namespace troupe::net::nftables {

/// Either all commands take effect, or none does and the error names the first that failed.
[[nodiscard]] error_or<> commit(const transaction& changes);
/// Commits an incremental change of the caller's own table. It does not advance `generation`, so it does not make this
/// process check the ruleset again.
[[nodiscard]] error_or<> commit_update(const transaction& changes);

/// Whether this thread may program the packet filter: it has CAP_NET_ADMIN.
[[nodiscard]] bool permitted() noexcept;

/// Returns a number that changes with every change of the ruleset, except by `commit_update`. 0 means unknown.
[[nodiscard]] std::uint32_t generation();

} // namespace troupe::net::nftables
