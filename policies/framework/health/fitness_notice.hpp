#pragma once
#include <compare>
#include <cstdint>
#include <set>

namespace troupe::policies::health {

/// Hosts of different releases exchange these numbers, so add new kinds only at the end. A host publishes its
/// notices in this order, so a reader of `partitioned` already knows the cuts.
enum class notice_kind : std::uint8_t {
  reporting,       ///< The node's process publishes notices.
  stopping,        ///< The process stops on purpose.
  impaired,        ///< The node has an impairment.
  no_quorum,       ///< The node cannot read the store. A control-plane node also reports this of a stuck worker.
  restarting,      ///< From a peer: the node is in a restart loop.
  impaired_worker, ///< From a control-plane node: repeats `impaired`, because workers have no links to each other.
  linked,          ///< From a control-plane node: it has a link to this control-plane node.
  cut,             ///< The control-plane node has no link to `peer`, which another node reaches.
  partitioned,     ///< The control-plane node lacks a link to a node that is `linked`, or that link has stalled.
  responsive,      ///< From a control-plane node: this control-plane node has responded to its recent pings.
  disk_low,        ///< The disk of the control-plane node is nearly full, or worse.
  disk_critical,   ///< That disk has room for small updates only.
};
inline constexpr notice_kind last_notice_kind = notice_kind::disk_critical;

/// A fact about a node. It holds until its publisher withdraws it, or until the link to the publisher closes.
struct fitness_notice {
  std::uint64_t node = 0;
  notice_kind kind = notice_kind::reporting;
  std::uint64_t peer = 0; ///< Only for `cut`
  auto operator<=>(const fitness_notice&) const = default;
};
using notice_set = std::set<fitness_notice>;

} // namespace troupe::policies::health
