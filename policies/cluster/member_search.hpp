#pragma once
#include "policies/framework/node_record.hpp"
#include <set>

/// How a node finds members whose addresses have changed. Announcements are unauthenticated, so they only suggest
/// addresses. The TLS handshake of the link shows which node is there.
namespace troupe::policies::cluster {

inline constexpr std::string_view announcement_marker = "troupe-member ";

struct member_announcement {
  std::uint64_t node = 0;
  std::string address;
  std::uint16_t port = 0; ///< Of the node's links
};

/// Whether a node may have joined the control plane since `known` was saved, which is null for an unknown node. A
/// worker whose placement has changed may be a demoted server that still has its former certificate.
[[nodiscard]] bool may_be_new_server(const node_record* known);

/// Returns the start of all announcements of one cluster. A restored cluster and its source ignore each other.
[[nodiscard]] std::string announcement_prefix(const std::string& cluster_id, std::int64_t lineage = 0);
[[nodiscard]] std::string encode_announcement(std::string_view prefix, const member_announcement& announced);
/// Takes any input. Rejects an address that cannot be a neighbor of `own_address`.
[[nodiscard]] std::optional<member_announcement> read_announcement(std::string_view prefix, std::string_view datagram,
                                                                   std::string_view own_address);
/// Whether this is a unicast address that other hosts can use.
[[nodiscard]] bool is_lan_address(std::string_view address);
/// Reverses `text::join_host_port`.
[[nodiscard]] std::string host_of_endpoint(std::string_view endpoint);

/// Chooses the address for each attempt to reach one member. The addresses in its record get at least every second
/// attempt, and a suggestion gets one attempt.
class dial_order {
public:
  /// Keeps the newest four suggestions.
  void suggest(const node_record& node, const std::string& address);
  /// Skips the "host:port" endpoints in `taken`, which belong to other nodes. The result is empty if none is left.
  [[nodiscard]] std::string next(const node_record& node, const std::set<std::string>& taken);

private:
  std::vector<std::string> suggested_;
  std::size_t attempts_ = 0;
  bool may_try_suggestion_ = false;
};

} // namespace troupe::policies::cluster
