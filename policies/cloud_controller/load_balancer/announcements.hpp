#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/text/address_span.hpp"
#include <chrono>
#include <map>

namespace troupe::policies::load_balancer {

// Which node answers for an address, decided on the address's own network in the manner of VRRP (RFC 5798): the holder
// advertises it, and when it falls silent the others take it in the order of their ranks. No store is asked, as the
// node that died may have led that, too. An address stays with its holder when a better node comes back.

using instant = std::chrono::steady_clock::time_point;

inline constexpr std::chrono::milliseconds advertise_every{250}, silence_max{1000}, rank_delay_max{400};

/// Of two nodes that hold an address, the one with the higher score keeps it.
[[nodiscard]] std::uint64_t score_of(std::uint64_t node, const services::any_ip& address) noexcept;

/// How this node stands among those that may hold an address.
struct candidacy {
  std::optional<std::size_t> rank; ///< how many have a higher score; nothing: this one must not hold it
  bool alone = false;              ///< no other may
};

struct election_step {
  std::vector<services::any_ip> taken, dropped;
  std::vector<services::any_ip> announced;      ///< neighbours are to be told that these are here
  std::vector<services::any_ip> held, released; ///< to be advertised now
};

class address_election {
public:
  explicit address_election(std::uint64_t node = 0) : node_(node) {}

  /// All addresses that are to be answered for.
  void stand(const std::map<services::any_ip, candidacy>& addresses, instant now);
  /// Another node holds the address, or has just given it up.
  void heard(std::uint64_t node, const services::any_ip& address, bool released, instant now);
  /// What is to be done by now.
  [[nodiscard]] election_step turn(instant now);
  /// When to ask again if nothing is heard; nothing: never.
  [[nodiscard]] std::optional<instant> next() const;
  [[nodiscard]] bool holds(const services::any_ip& address) const;

private:
  struct seat {
    candidacy own;
    bool held = false;
    std::uint64_t holder = 0;      ///< the other node that was heard last; 0: none
    instant vacant{};              ///< from then on nobody has it
    instant announced{};           ///< for the last time
    std::size_t announcements = 0; ///< since it was taken, or another holder was heard
  };
  [[nodiscard]] static std::optional<instant> due(const seat& s);

  std::uint64_t node_;
  std::map<services::any_ip, seat> seats_;
  election_step pending_;
  instant advertised_{};
};

/// Connections to a port of an IPv6 address, which are passed on to the cluster IP of an IPv4 Service.
struct relayed_port {
  bool udp = false;
  std::uint16_t port = 0;
  std::uint32_t target = 0;
  std::optional<std::vector<services::address_span>> sources; ///< nothing: all clients
};

/// What one node has to do with one address.
struct announcement {
  candidacy own;
  std::vector<api::object_ptr> services;
  std::vector<relayed_port> relayed;
};

struct speaker_view {
  const api::object_table& services; ///< those that are announced
  const api::object_table& slices;
  const api::object_table& nodes;
  std::string_view cluster_id, node;
};

/// By which others know a node in elections; never 0.
[[nodiscard]] std::uint64_t speaker_id(std::string_view cluster_id, std::string_view node) noexcept;

/// An address may be held by the nodes that are not kept out of load balancers; of these by the ready ones, and for the
/// policy Local by those with endpoints, as far as there are any such.
[[nodiscard]] std::map<services::any_ip, announcement> announcements_of(const speaker_view& view);

// Which API server may announce the API's virtual IP address.

inline constexpr std::chrono::seconds vip_probe_interval{1};
/// An API server is healthy for this long after a successful read. The time outlasts an election in the store, so the
/// other API servers stay candidates when the leader's host fails.
inline constexpr std::chrono::seconds vip_health_timeout{5};

/// Returns the rank of the healthy host `node` among the API server hosts.
[[nodiscard]] candidacy vip_candidacy(const std::vector<cluster::node_record>& members, std::string_view cluster_id,
                                      std::string_view node, const services::any_ip& address);

} // namespace troupe::policies::load_balancer
