#include "storage/engine/checksum.hpp"
#include "storage/mvcc/keys.hpp"
#include "storage/mvcc/state.hpp"
#include <algorithm>

namespace troupe::storage::mvcc {

namespace {

struct scrubbed_change {
  std::string_view key;
  version_at at;
  bool prune;        ///< Remove the version that this change replaced.
  bool drop_removal; ///< A removal at the compacted revision stays, because a watch may still start there.
};

/// Returns the bytes that it read. Changes are scrubbed in order, so only the directly preceding version can be left.
/// The cursor must not move past that one: RocksDB would read all deleted versions of the key to skip them.
engine::result<std::size_t> scrub_change(const engine::engine& store, const scrubbed_change& change,
                                         engine::batch& out) {
  const auto prefix = version_prefix(change.key), wanted = version_key(prefix, change.at);
  const auto cursor = store.scan(kv_family, {.lower = prefix, .one_prefix = true, .fill_cache = false});
  std::size_t bytes_read = 0;
  cursor->seek(wanted);
  if (cursor->valid() && cursor->key() == wanted) {
    bytes_read += cursor->value().size();
    const auto record = decode_record(cursor->value());
    if (!record) return damaged("a version cannot be decoded");
    if (record->removal && change.drop_removal) out.remove(kv_family, wanted, cursor->value().size());
    if (!change.prune || record->version == 1) return bytes_read;
    cursor->next();
  }
  if (cursor->valid() && cursor->key().starts_with(prefix)) {
    bytes_read += cursor->value().size();
    out.remove(kv_family, cursor->key(), cursor->value().size());
  }
  return cursor->status().map([&] { return bytes_read; });
}

} // namespace

engine::result<bool> state::scrub(std::size_t versions_max, std::size_t bytes_max) {
  // The mark stays at the start of the compacted revision, whose removals the next compaction drops.
  const version_at last{mark_.compacted, 0};
  const bool at_last = mark_.scrubbed >= last;
  if (mark_.compacted <= 0 || (at_last && pruned_.main != mark_.compacted)) return false;
  if (auto ok = commit(); !ok) return tl::unexpected(ok.error());
  engine::batch out;
  auto cursor = store_->scan(revision_family, {.fill_cache = false});
  version_at next{mark_.compacted + 1, 0};
  std::size_t done = 0, bytes_read = 0;
  for (cursor->seek(revision_key(at_last ? pruned_ : mark_.scrubbed)); cursor->valid(); cursor->next(), ++done) {
    const auto at = parse_revision(cursor->key());
    if (!at) return damaged("a revision key cannot be decoded");
    if (at->main > mark_.compacted) break;
    if (done >= versions_max || bytes_read >= bytes_max) {
      next = *at;
      break;
    }
    const auto read = scrub_change(*store_, {cursor->value(), *at, *at >= pruned_, *at < last}, out);
    if (!read) return tl::unexpected(read.error());
    bytes_read += *read;
    if (*at < last) out.remove(revision_family, cursor->key());
  }
  if (auto ok = cursor->status(); !ok) return tl::unexpected(ok.error());
  cursor.reset(); // With an open cursor, the memory engine would copy all of its data for the write.
  mark_.scrubbed = std::min(next, last);
  write_mark(out);
  if (auto ok = store_->write(out, engine::durability::deferred); !ok) return tl::unexpected(ok.error());
  pruned_ = std::max(pruned_, next);
  return next.main <= mark_.compacted;
}

engine::result<std::uint32_t> state_hash(const engine::view& store, revision at, revision compacted) {
  std::uint32_t hash = 0;
  auto cursor = store.scan(kv_family, {.fill_cache = false});
  std::string prefix;
  bool hidden = false; // The newest version at or below the compaction was seen: older ones do not count.
  for (cursor->seek({}); cursor->valid(); cursor->next()) {
    auto stored = parse_version(cursor->key());
    if (!stored) return damaged("a version key cannot be decoded");
    if (stored->prefix != prefix) {
      prefix = stored->prefix;
      hidden = false;
    }
    if (stored->at.main > at || hidden) continue;
    hidden = stored->at.main <= compacted;
    auto record = decode_record(cursor->value());
    if (!record) return damaged("a version cannot be decoded");
    if (record->removal && stored->at.main < compacted) continue;
    hash = engine::crc32c(cursor->value(), engine::crc32c(cursor->key(), hash));
  }
  if (auto ok = cursor->status(); !ok) return tl::unexpected(ok.error());
  return hash;
}

namespace {
failure storage_error(std::string detail) { return failure(error{errc::storage, std::move(detail)}); }
} // namespace

result<event> state::read_event(const std::string& key, version_at at, bool prev_kv) const {
  auto prefix = version_prefix(key);
  engine::scan_options o;
  o.lower = prefix;
  o.one_prefix = true;
  auto cursor = store_->scan(kv_family, o);
  auto wanted = version_key(prefix, at);
  cursor->seek(wanted);
  if (auto ok = cursor->status(); !ok) return storage_error(ok.error().text());
  if (!cursor->valid() || cursor->key() != wanted) return storage_error("a version in the history is missing");
  auto record = decode_record(cursor->value());
  if (!record) return storage_error("a version cannot be decoded");
  event out;
  if (record->removal) {
    auto kv = std::make_shared<key_value>();
    kv->key = key;
    kv->mod_revision = at.main;
    out = {event_type::removal, std::move(kv), nullptr};
  } else {
    out = {event_type::put, materialize({prefix, at, *record, nullptr}, true), nullptr};
  }
  if (!prev_kv || at.main <= mark_.compacted) return out; // What came before may be scrubbed already.
  if (record->version == 1) return out;
  cursor->next();
  if (auto ok = cursor->status(); !ok) return storage_error(ok.error().text());
  if (!cursor->valid()) return out;
  auto before = parse_version(cursor->key());
  if (!before) return storage_error("a version key cannot be decoded");
  if (before->prefix != prefix) return out;
  auto old = decode_record(cursor->value());
  if (!old) return storage_error("a version cannot be decoded");
  if (!old->removal) out.prev_kv = materialize({prefix, before->at, *old, nullptr}, true);
  return out;
}

result<history_page> state::history(const key_range& keys, revision from, bool prev_kv,
                                    const history_limits& limits) {
  if (auto first = readable_from(keys); from < first) return failure(error{errc::compacted, {}, first});
  if (auto ok = commit(); !ok) return storage_error(ok.error().text());
  history_page page;
  page.upto = from - 1;
  auto cursor = store_->scan(revision_family, {});
  std::size_t looked_at = 0, page_bytes = 0;
  for (cursor->seek(revision_key({from, 0})); cursor->valid(); cursor->next(), ++looked_at) {
    auto at = parse_revision(cursor->key());
    if (!at) return storage_error("a revision key cannot be decoded");
    if (at->sub == 0) { // All of the revision before has been seen: a page may end here.
      page.upto = std::max(page.upto, at->main - 1);
      if (page.events.size() >= limits.events_max || page_bytes >= limits.bytes_max || looked_at >= limits.scan_max)
        return page;
    }
    std::string key(cursor->value());
    if (!keys.contains(key)) continue;
    auto e = read_event(key, *at, prev_kv);
    if (!e) return tl::unexpected(e.error());
    if (e->kv->value) page_bytes += e->kv->value->size();
    if (e->prev_kv && e->prev_kv->value) page_bytes += e->prev_kv->value->size();
    page.events.push_back(std::move(*e));
  }
  if (auto ok = cursor->status(); !ok) return storage_error(ok.error().text());
  page.upto = std::max(page.upto, mark_.current);
  return page;
}

} // namespace troupe::storage::mvcc
