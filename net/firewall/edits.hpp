#pragma once
#include "net/firewall/edit_scope.hpp"
#include "net/firewall/traffic.hpp"

/// Decides which accept rules Troupe keeps in the chains of other software.
namespace troupe::net::firewall {

enum class manager : std::uint8_t { unknown, ufw, docker, firewalld };
/// Recognizes the software that has set up a base chain.
[[nodiscard]] manager manager_of(const filter& table, const chain& base);

struct chain_edit {
  std::string chain;
  std::vector<std::uint64_t> removed{}; ///< The places of our rules
  std::vector<allowance> added{};
  std::uint64_t before = 0; ///< The place of the rule that follows the added ones. 0 appends them.
};

/// A base chain gets our rules if `scope` includes it and it drops all remaining traffic. They follow the rules that
/// drop particular traffic, which therefore stays dropped. Other rules with our `comment` are removed.
[[nodiscard]] std::vector<chain_edit> plan_edits(const filter& table, const cluster_traffic& traffic, edit_scope scope,
                                                 std::string_view comment);

[[nodiscard]] nftables::transaction nftables_edits(const filter& table, const std::vector<chain_edit>& edits,
                                                   const std::string& comment);
/// Returns the input for `iptables-legacy-restore --noflush`.
[[nodiscard]] std::string legacy_edits(std::string_view table, const std::vector<chain_edit>& edits,
                                       std::string_view comment);

/// Returns a shell command that adds the rules to a base chain, in the terms of the software that manages it.
[[nodiscard]] std::string manual_command(const filter& table, const std::string& chain_name,
                                         const std::vector<allowance>& missing, const cluster_traffic& traffic);

} // namespace troupe::net::firewall
