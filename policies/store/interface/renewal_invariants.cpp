#include "policies/store/interface/renewal_invariants.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/api/time.hpp"
#include "policies/framework/invariant.hpp"

namespace troupe::policies::cluster {

void check_transition(window_phase from, window_phase to) {
  using enum window_phase;
  switch (to) {
  case opening:
    return invariant(from == closed, "a window opens only after the previous one has ended");
  case open:
    return invariant(from == opening, "a window is open only after its key was proposed in this term");
  case closing:
    return invariant(from != closed && from != recovering, "a leader closes only its own window");
  case closed:
    return invariant(from == closing || from == recovering, "a window ends by a close or a recovery");
  case recovering:
    invariant_failed("a recovery begins only with a term");
  }
}

void check_assignment(const assigned_renewal& renewal) {
  invariant(renewal.phase == window_phase::open && renewal.own_window != 0 &&
                renewal.own_window == renewal.applied_window,
            "only the leader that committed a window assigns its revisions");
  invariant(renewal.revision > renewal.own_window && renewal.revision <= renewal.own_window + renewal.reserved,
            "a renewal in memory has a reserved revision");
  invariant(renewal.revision <= renewal.crash_guard, "the crash guard skips every renewal in memory");
}

void check_logged_version(std::int64_t revision, std::int64_t published, bool is_same_version) {
  invariant(is_same_version || revision > published, "no published revision is reused");
}

void check_window_end(bool has_renewals_in_memory, std::int64_t stored_revision, std::int64_t published) {
  invariant(!has_renewals_in_memory && stored_revision >= published,
            "a window ends only after the log has replaced its renewals");
}

void check_response(std::int64_t revision, std::size_t missing_acks, std::int64_t stored_revision) {
  invariant(missing_acks == 0 || stored_revision >= revision,
            "an acknowledged renewal is on all members or in the log");
}

void check_recovered_lease(std::string_view before, std::string_view after) {
  if (before == after) return;
  const auto old_value = api::parse_stored(before), new_value = api::parse_stored(after);
  const auto field = [](const api::json::value& lease, std::string_view name) {
    return lease.is_object() ? api::string_at(lease.get_object(), {"spec", name}) : std::string_view();
  };
  invariant(field(old_value, "holderIdentity") == field(new_value, "holderIdentity"),
            "a recovery keeps the holder of a Lease");
  invariant(api::parse_time(field(new_value, "renewTime")) > api::parse_time(field(old_value, "renewTime")),
            "a recovery can only extend a Lease");
}

} // namespace troupe::policies::cluster
