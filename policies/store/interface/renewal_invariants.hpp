#pragma once
#include <cstdint>
#include <string_view>

/// The safety argument of actors/store/member/renewals.cpp as checks. Each throws `invariant_violation`.
namespace troupe::policies::cluster {

/// The phases of a leader's renewal window. A term begins in `recovering` if its log may end in a window.
enum class window_phase : std::uint8_t {
  closed,     ///< All writes go through the log.
  recovering, ///< Writes wait until the end of a predecessor's window is proposed.
  opening,    ///< The window's key is proposed, but not applied.
  open,       ///< Renewals stay in memory.
  closing,    ///< Writes fail until the end of the window is proposed.
};

/// Checks a change of the phase within one term.
void check_transition(window_phase from, window_phase to);

/// What a leader knows when it is about to renew a Lease in memory.
struct assigned_renewal {
  window_phase phase = window_phase::closed;
  std::int64_t revision = 0;
  std::int64_t own_window = 0;     ///< The revision of the last window that this leader opened
  std::int64_t applied_window = 0; ///< That of the window in its state
  std::int64_t reserved = 0;       ///< The number of revisions that a recovery skips
  std::int64_t crash_guard = 0;    ///< The revision that a sole member skips to after a crash
};
/// No revision is reused, part one: a leader assigns only revisions that every successor will skip.
void check_assignment(const assigned_renewal& renewal);

/// No revision is reused, part two. `published` is the newest revision that the member had shown to readers before it
/// applied a put of a window at `revision`. `is_same_version` says whether it had shown exactly that version.
void check_logged_version(std::int64_t revision, std::int64_t published, bool is_same_version);

/// Compares and backups never depend on memory: a window ends only when the state has replaced all of its renewals.
void check_window_end(bool has_renewals_in_memory, std::int64_t stored_revision, std::int64_t published);

/// Reads see every acknowledged renewal: the leader responds only if all members have it, or if the log has it.
void check_response(std::int64_t revision, std::size_t missing_acks, std::int64_t stored_revision);

/// A Lease has one holder: a recovery keeps the holder, and can only extend the Lease. The arguments are stored values.
void check_recovered_lease(std::string_view before, std::string_view after);

} // namespace troupe::policies::cluster
