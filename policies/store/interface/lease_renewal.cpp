#include "policies/store/interface/lease_renewal.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/framework/election/term.hpp"
#include <algorithm>

// Clients can observe these effects of renewals that stay in memory:
//
// - After the store's leader fails, and after a restore, these Leases get the current time and a new `resourceVersion`.
//   The holder's next update can conflict once, and the Lease of a failed holder expires one duration after the
//   recovery.
// - If the new leader has not restarted, the Leases of nodes, the scheduler and the controller managers keep their
//   `renewTime` instead. A renewal that was visible but not acknowledged can be undone.
// - The store's history keeps only the last of consecutive renewals. A watch cache that catches up skips the others.
// - Paginated lists and other reads of a past revision see the last 128 KiB of renewals (about 200). At older
//   revisions, or after the member has restarted, they can return an earlier renewal.
// - A renewal, and its revision in lists, can be visible on one API server before another until its request has
//   returned.
// - The revision in the store's status and in backups excludes renewals in memory. The etcd API's `HashKV` rejects
//   their revisions.
// - A slow disk is noticed only at the next durable write.
//
// Renewals are written to disk while a member is down, impaired or of an older release, if more than 256 Leases are
// being renewed, and for Leases that are encrypted or larger than 4 KiB.

namespace troupe::policies::cluster {

namespace {

/// Returns nothing unless the document is a Lease with a holder.
std::optional<api::time_point> last_renewal_of(const api::json::value& document) {
  const auto* lease = document.if_object();
  if (!lease || api::string_at(*lease, {"spec", "holderIdentity"}).empty()) return std::nullopt;
  return api::parse_time(api::string_at(*lease, {"spec", "renewTime"}));
}

void erase_renewal_times(api::json::object& lease) {
  api::erase_at(lease, {"spec", "renewTime"});
  if (!api::array_at(lease, {"metadata", "managedFields"})) return;
  for (auto& manager : lease["metadata"].get_object()["managedFields"].get_array())
    if (auto* entry = manager.if_object()) entry->erase("time");
}

} // namespace

window_step next_window_step(const window_conditions& shard) {
  constexpr std::chrono::seconds idle_time{2};
  if (shard.now < shard.retry_at || !shard.is_healthy) return window_step::wait;
  if (!shard.is_supported) return shard.now >= shard.next_probe ? window_step::probe_members : window_step::wait;
  return shard.now < shard.last_write + idle_time || shard.is_fenced ? window_step::wait : window_step::open;
}

std::string encode_renewal_window(const renewal_window& window) {
  api::json::object out;
  out["revisions"] = window.revisions;
  auto& keys = out["keys"].emplace_array();
  for (const auto& key : window.keys)
    keys.emplace_back(key);
  return api::json::serialize(out);
}

renewal_window decode_renewal_window(std::string_view stored) {
  renewal_window out{renewal_window::revisions_max};
  const auto document = api::parse_stored(stored);
  const auto* fields = document.if_object();
  if (!fields) return out;
  out.revisions = std::clamp<std::int64_t>(api::int_at(*fields, {"revisions"}, out.revisions), 0, out.revisions);
  if (const auto* keys = api::array_at(*fields, {"keys"}))
    for (const auto& key : *keys)
      if (const auto* name = key.if_string()) out.keys.emplace_back(name->data(), name->size());
  return out;
}

std::optional<std::chrono::seconds> plain_renewal(std::string_view before, std::string_view after) {
  constexpr std::size_t bytes_max = 4096;
  constexpr std::int64_t seconds_max = 3600;
  if (after.size() > bytes_max || after.size() != before.size() || !after.starts_with('{')) return std::nullopt;
  auto old_lease = api::parse_stored(before), new_lease = api::parse_stored(after);
  const auto old_time = last_renewal_of(old_lease), new_time = last_renewal_of(new_lease);
  if (!old_time || !new_time || *new_time <= *old_time) return std::nullopt;
  erase_renewal_times(old_lease.get_object());
  erase_renewal_times(new_lease.get_object());
  const std::int64_t duration = api::int_at(new_lease.get_object(), {"spec", "leaseDurationSeconds"});
  if (duration <= 0 || old_lease != new_lease) return std::nullopt;
  return std::chrono::seconds(std::min(duration, seconds_max));
}

bool is_host_lease(std::string_view key) {
  if (!key.starts_with(lease_objects_prefix)) return false;
  key.remove_prefix(lease_objects_prefix.size());
  const auto slash = key.find('/');
  if (slash == std::string_view::npos) return false;
  const api::object_key lease{std::string(key.substr(0, slash)), std::string(key.substr(slash + 1))};
  return lease.ns == "kube-node-lease" || election::elected_by(lease) != nullptr;
}

std::optional<std::string> renewed_lease(std::string_view stored, api::time_point now) {
  auto document = api::parse_stored(stored);
  const auto last = last_renewal_of(document);
  if (!last) return std::nullopt;
  // Candidates restart their timers only if the content changes, so it must change even if the clock is behind.
  const auto renewed = std::max<api::time_point>(now, *last + std::chrono::microseconds(1));
  const auto text = api::format_micro_time(renewed);
  if (api::parse_time(text) != renewed) return std::string(stored); // No time follows the year 9999.
  document.get_object()["spec"].get_object()["renewTime"] = text;
  return api::stored_text(document.get_object());
}

} // namespace troupe::policies::cluster
