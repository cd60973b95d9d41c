#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// Packet filters of others, as ufw, firewalld, Docker and administrators write them. No table of ours can undo what
/// they refuse: what pods send and get has to be accepted in their own chains, in front of what refuses all the rest.
namespace troupe::net::nftables {

enum class verdict : std::uint8_t { none, accept, refuse, jump, go, leave };

struct filter_rule {
  std::string text;        ///< as it was written: without counts, comment and handle
  std::uint64_t place = 0; ///< nft: its handle; iptables: its number in the chain, from 1
  bool always = false;     ///< no condition spares the packets of pods
  verdict what = verdict::none;
  std::string target; ///< of `jump` and `go`
  bool ours = false;  ///< it carries our comment
};

struct filter_chain {
  std::string hook;   ///< "input", "forward", "output"; empty: others jump to it
  bool drops = false; ///< what no rule decides about
  std::vector<filter_rule> rules;
};
using filter_chains = std::map<std::string, filter_chain, std::less<>>;

/// What pods need: to reach each other and the world, the cluster's services (its DNS is one), and this node's API
/// server.
struct passage {
  std::string pods, services; ///< Dual-stack lists for the whole cluster. Without pods, nothing is accepted.
  std::uint16_t api_port = 0; ///< 0: there is no API server on this node
  bool operator==(const passage&) const = default;
};

/// Packets to accept; what is empty or 0 is any.
struct accepted {
  std::string from, to;
  std::uint16_t port = 0; ///< TCP
};
/// Returns the part of a passage for a table of the nftables family "ip", "ip6" or "inet".
[[nodiscard]] passage passage_for(std::string_view table_family, const passage& p);
[[nodiscard]] std::vector<accepted> accepted_at(std::string_view hook, const passage& p);

struct filter_fix {
  std::vector<std::uint64_t> removed; ///< places of rules of ours
  std::vector<std::string> added;     ///< texts
  std::uint64_t before = 0;           ///< place of the rule in front of which they go; 0: at the end
  [[nodiscard]] bool empty() const noexcept { return removed.empty() && added.empty(); }
};

/// What has to change in a chain that packets come to first: it has our rules if it refuses the rest, and none if not.
/// They go behind what others refuse in particular: that stays refused.
[[nodiscard]] filter_fix fix_filter(const filter_chains& all, const filter_chain& chain,
                                    const std::vector<std::string>& wanted);

/// The words of a rule; one in quotes is a single word and loses them.
[[nodiscard]] std::vector<std::string> words_of(std::string_view rule);

/// A row of words to look for. "*" is any word, "{}" a set in braces or a single word.
using word_pattern = std::vector<std::string_view>;

/// Removes each occurrence of the patterns from the words. A set counts if it has one of `members`, or if there are
/// none.
void remove_patterns(std::vector<std::string>& words, const std::vector<word_pattern>& patterns,
                     const std::vector<std::string_view>& members = {});

// The filter of iptables-legacy, which the kernel keeps beside those of nftables and which nft does not show.

/// The chains that "iptables-legacy -S" tells.
[[nodiscard]] filter_chains parse_legacy_filter(std::string_view listing, std::string_view comment);

/// Input of "iptables-legacy-restore --noflush" that brings our rules in line; empty if they are.
[[nodiscard]] std::string fix_legacy_filter(const filter_chains& chains, const passage& p, std::string_view comment);

// The filters of nftables; those that iptables-nft writes are among them.

struct filter_table {
  std::string family, name; ///< "ip", "ip6" or "inet"
  filter_chains chains;
};

/// The tables for IP in a listing of all rules, with handles, but those of this program's instances; `comment` marks
/// our rules.
[[nodiscard]] std::vector<filter_table> parse_filter_tables(std::string_view listing, std::string_view comment);

/// Commands that bring our rules in line in all chains of a table; empty if they are.
[[nodiscard]] std::string fix_filter_table(const filter_table& table, const passage& p, std::string_view comment);

} // namespace troupe::net::nftables
