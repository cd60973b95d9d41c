#include "actors/apiserver/watch_cache/history.hpp"
#include "policies/framework/cache_checksum.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>

namespace troupe::actors::watch_cache {

namespace mvcc = storage::mvcc;
using policies::mutations::bug;

void history::load(const std::vector<mvcc::key_value_ptr>& kvs, std::int64_t revision) {
  objects_.clear();
  sizes_.clear();
  unreadable_.clear();
  has_gap_ = false;
  for (auto& kv : kvs) {
    auto key = api::parse_storage_key(type_, kv->key);
    if (auto object = shards::object_of(cipher_, *kv, &pool_))
      objects_.insert_or_assign(objects_.end(), std::move(key), stored{{std::move(*object)}, kv->value->size()});
    else if (!active(bug::unreadable_write))
      unreadable_[std::move(key)] = {kv->mod_revision, std::move(object.error())};
  }
  for (auto& each : objects_) ++sizes_[each.first.ns];
  revision_ = revision;
  restart_after(revision);
}

void history::apply(const std::vector<mvcc::event>& events, std::int64_t revision) {
  // The limits spare the new events, so that watchers that keep up receive all of them.
  const auto bytes_max = tunable("watch_cache.history_bytes", earlier_bytes_max);
  while (earlier_bytes_ > bytes_max && events_.size() > events_spared) drop_oldest();
  for (auto& e : events) apply_one(e);
  revision_ = std::max(revision_, revision);
  const auto kept = active(bug::skipped_events) ? capacity_ : std::max(capacity_, events.size());
  while (events_.size() > kept) drop_oldest();
}

void history::restart_after(std::int64_t revision) {
  events_.clear();
  earlier_bytes_ = 0;
  oldest_ = revision;
}

void history::erase(std::map<api::object_key, stored>::iterator at) {
  const auto size = sizes_.find(at->first.ns);
  invariant(size != sizes_.end(), "every cached object is counted in its namespace");
  if (--size->second == 0) sizes_.erase(size);
  objects_.erase(at);
}

void history::forget(std::int64_t revision) {
  while (!events_.empty() && events_.front().event->revision <= revision) drop_oldest();
}

void history::keep(cached_event_ptr event, std::size_t earlier_bytes) {
  earlier_bytes_ += earlier_bytes;
  events_.push_back({std::move(event), earlier_bytes});
}

void history::drop_oldest() {
  oldest_ = events_.front().event->revision;
  earlier_bytes_ -= events_.front().earlier_bytes;
  events_.pop_front();
}

void history::apply_one(const mvcc::event& e) {
  auto key = api::parse_storage_key(type_, e.kv->key);
  auto at = objects_.find(key);
  auto [before, bytes_before] = at == objects_.end() ? stored{} : at->second;
  const bool was_unreadable = unreadable_.erase(key) > 0;
  if (was_unreadable) restart_after(e.kv->mod_revision);
  if (e.kv->mod_revision <= revision_) has_gap_ = true;
  if (e.type == mvcc::event_type::removal) {
    if (!before && !was_unreadable) has_gap_ = true;
    if (!before) return;
    // Watchers see the last state under the revision of its removal (API concepts, watch).
    object_handle last{api::object::make(api::json::object(before->body()), e.kv->mod_revision)};
    erase(at);
    keep(std::make_shared<const cached_event>(event_type::removed, std::move(before), std::move(last),
                                              e.kv->mod_revision),
         2 * bytes_before);
    return;
  }
  auto decoded = shards::object_of(cipher_, *e.kv, &pool_);
  if (!decoded) {
    if (active(bug::unreadable_write)) return;
    if (before) erase(at);
    unreadable_[std::move(key)] = {e.kv->mod_revision, std::move(decoded.error())};
    return restart_after(e.kv->mod_revision);
  }
  object_handle after{std::move(*decoded)};
  auto kind = before ? event_type::modified : event_type::added;
  if (at == objects_.end()) {
    ++sizes_[key.ns];
    objects_.emplace(std::move(key), stored{after, e.kv->value->size()});
  } else {
    at->second = {after, e.kv->value->size()};
  }
  keep(std::make_shared<const cached_event>(kind, std::move(before), std::move(after), e.kv->mod_revision),
       bytes_before);
}

const history::unreadable_object* history::unreadable_in(const scope& where) const {
  if (unreadable_.empty()) return nullptr;
  for (auto at = unreadable_.lower_bound({where.ns, ""}); at != unreadable_.end(); ++at) {
    if (!where.ns.empty() && at->first.ns != where.ns) break;
    if (where.name.empty() || at->first.name == where.name) return &at->second;
  }
  return nullptr;
}

std::uint64_t history::stored_checksum() const {
  policies::cache_checksum sum;
  for (const auto& [key, each] : objects_) sum.add(key.ns, key.name, each.object->revision());
  for (const auto& [key, each] : unreadable_) sum.add(key.ns, key.name, each.revision);
  return sum.value();
}

std::uint64_t history::served_checksum() const {
  policies::cache_checksum sum;
  for (const auto& [key, each] : objects_) sum.add(each.object->ns(), each.object->name(), each.object->revision());
  return sum.value();
}

object_handle history::find(const api::object_key& key) const {
  auto at = objects_.find(key);
  return at == objects_.end() ? object_handle{} : at->second.object;
}

std::pair<std::vector<object_handle>, std::size_t> history::list(const scope& where, std::size_t limit) const {
  std::vector<object_handle> out;
  if (!where.ns.empty() && !where.name.empty()) {
    if (auto one = find({where.ns, where.name})) out.push_back(std::move(one));
    return {std::move(out), 0};
  }
  auto at = objects_.lower_bound({where.ns, ""});
  auto end = where.ns.empty() ? objects_.end() : objects_.lower_bound({where.ns + '\0', ""});
  std::size_t size = 0; ///< of what is in scope, unless that is one name in all namespaces
  if (where.name.empty()) {
    auto known = sizes_.find(where.ns);
    size = where.ns.empty() ? objects_.size() : known == sizes_.end() ? 0 : known->second;
    out.reserve(limit > 0 ? std::min(limit, size) : size);
  }
  for (; at != end; ++at) {
    if (!where.name.empty() && at->first.name != where.name) continue;
    if (limit > 0 && out.size() == limit) break;
    out.push_back(at->second.object);
  }
  if (at == end) return {std::move(out), 0};
  if (where.name.empty()) return {std::move(out), size - limit};
  auto more = std::count_if(at, end, [&](auto& e) { return e.first.name == where.name; });
  return {std::move(out), static_cast<std::size_t>(more)};
}

std::vector<cached_event_ptr> history::after(std::int64_t& revision, const scope& where, std::size_t limit,
                                             std::size_t bytes_max) const {
  invariant(revision >= oldest_ || active(bug::skipped_events), "a watch continues only within the history");
  std::vector<cached_event_ptr> out;
  std::size_t bytes = 0;
  auto at = std::upper_bound(events_.begin(), events_.end(), revision,
                             [](std::int64_t r, const kept_event& e) { return r < e.event->revision; });
  for (; at != events_.end(); ++at) {
    // A transaction may change several objects: its events leave together, or a watch resumed between them loses some.
    const bool is_full = out.size() >= limit || (bytes_max > 0 && bytes >= bytes_max);
    if (is_full && at->event->revision != revision) return out;
    revision = at->event->revision;
    if (!where.contains(*at->event->after)) continue;
    out.push_back(at->event);
    if (bytes_max > 0) bytes += at->event->after->encoded()->size();
  }
  revision = std::max(revision, revision_);
  return out;
}

} // namespace troupe::actors::watch_cache
