#pragma once
#include <cstdint>

/// Bugs that a test can switch on, to prove that the simulation finds them. They exist only where TROUPE_MUTATIONS is
/// defined; in the program that is shipped `active` is a constant, and nothing is left of them.
namespace troupe::policies::mutations {

enum class bug : std::uint8_t {
  none,
  unsynced_log,        ///< what must be on disk before an answer is not
  early_answer,        ///< a leader commits what only itself has
  dropped_event,       ///< a watch that catches up loses the last event of a page
  stale_read,          ///< a leader answers reads without asking whether it still is one
  second_vote,         ///< a vote is not kept over a restart
  forgotten_finalizer, ///< a removal does not wait for the last finalizer
  double_binding,      ///< a pod that has a node gets another one
  lost_update,         ///< a patch that lost a race is written over what it lost to
  late_resume,         ///< a resumed watch begins one revision too late
  foreign_adoption,    ///< a controller takes pods of another one
  reused_snapshot,     ///< a patch changes the cached object that others read
  foreign_endpoints,   ///< Endpoints that people wrote go because they have no service
  unbraked_eviction,   ///< silent nodes are given up at once, however many they are
  ignored_membership,  ///< an installed snapshot says who the members are, and is not listened to
  unbound_token,       ///< a page of a list begins wherever its token says
  unchecked_route,     ///< a request may have a form that no resource has, and means another one then
  skipped_events,      ///< A watch cache drops events that do not fit its window, and its watches continue.
  unfenced_leader,     ///< The store accepts writes from an elected component whose term has ended.
  emptied_voter,       ///< A member that has lost its store starts empty, and votes under its old ID.
  unreadable_write,    ///< Text that is not valid UTF-8 is stored, and the caches skip the object.
  overcommitted_node,  ///< The scheduler and the kubelet ignore a node's capacity and host ports.
  stale_permissions,   ///< The authorizer ignores the deletion of a binding.
  impaired_leader,     ///< A store member keeps the leadership while its disk hangs or is full.
  unreported_disk,     ///< No health problem reports a disk that hangs.
  unreserved_renewal,  ///< A leader keeps renewing Leases in memory after the reserved revisions are used up.
  unskipped_window,    ///< The recovery of a renewal window does not skip its reserved revisions.
  unlogged_renewals,   ///< A renewal window ends without its last renewals.
  early_renewal_reply, ///< A leader responds to a renewal after the first acknowledgement.
  unfenced_catch_up,   ///< A new leader reads its caches before it has fenced the previous term.
  unconditional_write, ///< The write of an elected component does not compare its term key.
  unannounced_term,    ///< A write that ends a term does not rewrite the term key.
  orphaned_component,  ///< A placement change may remove the last host of a component that the cluster needs.
  late_probation,      ///< A host reports a stuck peer as responsive.
  pruned_last_backup,  ///< Retention deletes a backup that it must keep.
  early_volume_move,   ///< A volume move continues although the previous step has not finished.
};

#ifdef TROUPE_MUTATIONS
inline namespace switchable { // A program may have objects of both kinds.
/// The one that is there; for tests, which have one thread.
inline bug switched_on = bug::none;
[[nodiscard]] inline bool active(bug b) noexcept { return switched_on == b; }
} // namespace switchable
#else
[[nodiscard]] constexpr bool active(bug) noexcept { return false; }
#endif

} // namespace troupe::policies::mutations
