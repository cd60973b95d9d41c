#pragma once
#include "policies/text/address_span.hpp"
#include <chrono>
#include <map>

/// Which node answers for an address, decided on the address's own network in the manner of VRRP (RFC 5798): the holder
/// advertises it, and when it falls silent the others take it in the order of their ranks. No store is asked, as the
/// node that died may have led that, too. An address stays with its holder when a better node comes back.
namespace troupe::policies::load_balancer {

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

} // namespace troupe::policies::load_balancer
