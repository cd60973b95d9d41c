#pragma once
#include "policies/framework/identity.hpp"
#include <chrono>
#include <map>
#include <string>

namespace troupe::policies::cluster {

inline constexpr std::chrono::milliseconds link_probe_interval{3'000}, slow_round_trip{800};

/// Decides from one probe per link and round which host has a slow network. A slow link alone does not show which end
/// is at fault, so the host's other links decide.
class slow_links {
public:
  /// Returns whether the link has only begun to be slow, so that further probes should follow soon.
  /// `bytes` is the recent traffic of the link.
  bool record(const node_identity& peer, bool is_slow, std::uint64_t bytes = 0);
  /// Returns the causes of the current problems by subject. A link keeps its history while it reconnects.
  [[nodiscard]] std::map<std::string, std::string> end_round(const node_identity& self);
  /// Whether other control-plane nodes would serve better. A host whose own traffic fills its links must not hand that
  /// traffic to the next host, so `bytes_in_round` must be low.
  [[nodiscard]] bool impairs_host(std::uint64_t bytes_in_round) const;
  [[nodiscard]] bool empty() const { return links_.empty(); }

private:
  struct link_history {
    node_identity peer;
    int score = 0; ///< Rises with a slow probe and falls with a fast one
    int fast_rounds = 0, rounds_since_probe = 0;
    bool is_slow = false, is_peer_at_fault = false;
    bool is_busy = false; ///< It has carried heavy traffic since it became slow.
  };
  std::map<std::uint64_t, link_history> links_;
  bool was_own_fault_ = false, has_probed_server_ = false;
};

} // namespace troupe::policies::cluster
