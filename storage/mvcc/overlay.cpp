#include "storage/mvcc/overlay.hpp"
#include <ranges>

namespace troupe::storage::mvcc {

namespace {

void insert_by_revision(std::vector<event>& events, event added) {
  const auto revision_of = [](const event& each) { return each.kv->mod_revision; };
  const auto position = std::ranges::upper_bound(events, revision_of(added), {}, revision_of);
  events.insert(position, std::move(added));
}

std::size_t overlay_bytes_of(const key_value& version) {
  return sizeof(version) + version.key.size() + version.value->size();
}

key_value_ptr version_for_reader(key_value version, const range_request& request) {
  if (request.keys_only) version.value = nullptr;
  return std::make_shared<const key_value>(std::move(version));
}

} // namespace

event overlay::put(const state& base, const key_value_ptr& previous, bytes value) {
  auto next = std::make_shared<key_value>(*previous);
  next->mod_revision = newest_ = current(base) + 1;
  next->value = std::move(value);
  if (!by_key_.contains(previous->key)) ++next->version; // The state will count only the last one.
  constexpr std::size_t recent_bytes_max = 128 << 10;
  recent_.push_back(next);
  recent_bytes_ += overlay_bytes_of(*next);
  for (; recent_bytes_ > recent_bytes_max; recent_.pop_front())
    recent_bytes_ -= overlay_bytes_of(*recent_.front());
  return by_key_[previous->key] = event{event_type::put, std::move(next), previous};
}

bool overlay::stored(const key_value& version) {
  const auto found = by_key_.extract(version.key);
  return !found.empty() && found.mapped().kv->mod_revision == version.mod_revision;
}

void overlay::close() {
  // A version that the state has not replaced would hide the state's version at all later revisions.
  if (!by_key_.empty()) *this = overlay();
  newest_ = 0;
}

std::vector<event> overlay::events() const {
  std::vector<event> out;
  for (const auto& [key, change] : by_key_)
    insert_by_revision(out, change);
  return out;
}

result<bool> overlay::range_step(state& base, const range_request& request, range_progress& progress) const {
  if (by_key_.empty() && (recent_.empty() || request.at <= 0)) return base.range_step(request, progress);
  auto in_base = request;
  if (request.at <= newest_) in_base.at = std::min(request.at, base.current());
  auto is_complete = base.range_step(in_base, progress);
  if (!is_complete || !*is_complete) return is_complete;
  auto& response = progress.response;
  if (response.header_revision == base.current()) response.header_revision = current(base);
  const auto at = request.at > 0 ? request.at : response.header_revision;
  for (auto& version : response.kvs) {
    const auto found = by_key_.find(version->key);
    if (found == by_key_.end()) continue;
    const auto& change = found->second;
    const auto& newer = change.kv->mod_revision <= at ? *change.kv : *change.prev_kv;
    if (newer.mod_revision <= at) version = version_for_reader(newer, request);
  }
  show_recent(request, response.kvs);
  return true;
}

/// The later pages of a list read a past revision, at which the state's version can be much older than the true one.
void overlay::show_recent(const range_request& request, std::vector<key_value_ptr>& found) const {
  if (request.at <= 0) return;
  const auto key_of = [](const key_value_ptr& each) -> const std::string& { return each->key; };
  for (const auto& version : std::views::reverse(recent_)) {
    if (version->mod_revision > request.at || !request.keys.contains(version->key)) continue;
    const auto shown = std::ranges::lower_bound(found, version->key, {}, key_of);
    if (shown != found.end() && (*shown)->key == version->key && (*shown)->mod_revision < version->mod_revision)
      *shown = version_for_reader(*version, request);
  }
}

result<history_page> overlay::history(state& base, const key_range& keys, revision from, bool prev_kv,
                                      const history_limits& limits) const {
  auto page = base.history(keys, from, prev_kv, limits);
  if (!page) return page;
  if (page->upto >= base.current()) page->upto = std::max(page->upto, newest_);
  for (const auto& [key, change] : by_key_)
    if (keys.contains(key) && from <= change.kv->mod_revision && change.kv->mod_revision <= page->upto)
      insert_by_revision(page->events, {event_type::put, change.kv, prev_kv ? change.prev_kv : nullptr});
  return page;
}

} // namespace troupe::storage::mvcc
