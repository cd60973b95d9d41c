#include "storage/engine/engine.hpp"
#include "storage/mvcc/keys.hpp"
#include "storage/mvcc/state.hpp"
#include "storage/mvcc/txn_scan.hpp"
#include "storage/mvcc/walk.hpp"
#include <algorithm>

namespace troupe::storage::mvcc {

/// A cursor over family kv that ends between two keys once it has read `bytes_max`. Old and deleted versions count. It
/// passes at least one key, so a scan that continues at `next_key` makes progress.
class bounded_cursor final : public engine::cursor {
public:
  /// `inner` should have `scan_options::may_pause`. A move takes about as long as reading `move_bytes`.
  bounded_cursor(engine::cursor& inner, std::uint64_t bytes_max, std::uint64_t move_bytes = 4096)
      : inner_(inner), bytes_max_(bytes_max), move_bytes_(move_bytes), initial_file_bytes_(inner.file_bytes_read()) {}

  void seek(std::string_view target) override {
    inner_.seek(target);
    finish_move();
  }
  void seek_last() override { inner_.seek_last(); }
  void next() override {
    inner_.next();
    finish_move();
  }
  [[nodiscard]] bool valid() const override { return next_key_.empty() && inner_.valid(); }
  [[nodiscard]] std::string_view key() const override { return inner_.key(); }
  [[nodiscard]] std::string_view value() const override { return inner_.value(); }
  [[nodiscard]] engine::result<void> status() const override {
    return next_key_.empty() ? inner_.status() : engine::result<void>();
  }
  /// The first key that was not read because of the limit, or an empty string.
  [[nodiscard]] const std::string& next_key() const noexcept { return next_key_; }
  [[nodiscard]] std::uint64_t bytes_read() const { return bytes_ + (inner_.file_bytes_read() - initial_file_bytes_); }

private:
  void finish_move() {
    while (!inner_.valid()) {
      const auto paused = inner_.paused_at();
      if (!paused || !admit(*paused, 0)) return;
      inner_.seek(*paused);
    }
    admit(inner_.key(), inner_.value().size());
  }

  /// Counts a move, and returns false if the scan ends before `position`.
  bool admit(std::string_view position, std::size_t value_bytes) {
    if (const auto stored = parse_version(position); stored && stored->prefix != prefix_) {
      if (!prefix_.empty() && bytes_read() >= bytes_max_) next_key_ = unescaped(stored->prefix);
      prefix_ = stored->prefix;
    }
    bytes_ += move_bytes_ + value_bytes;
    return next_key_.empty();
  }

  engine::cursor& inner_;
  std::uint64_t bytes_max_, move_bytes_, initial_file_bytes_, bytes_ = 0;
  std::string prefix_, next_key_;
};

namespace {

bool accepts_short_page(const range_request& r) { return r.bounded_scan && r.skip_count && !r.count_only; }

engine::scan_options bounds(const key_range& keys) {
  engine::scan_options o;
  o.lower = version_prefix(keys.key);
  if (keys.range_end.empty())
    o.upper = after_versions(o.lower);
  else if (keys.range_end != std::string_view("\0", 1))
    o.upper = escaped(keys.range_end);
  return o;
}

/// Subtracts the cost of a range from `bytes_left`. It ignores uncommitted changes, which are at most one batch.
result<void> charge_scan(const state& kv, const range_request& r, std::uint64_t& bytes_left) {
  constexpr std::uint64_t version_bytes = 256; // Less than for a page, because the caller cannot continue a scan.
  auto o = bounds(r.keys);
  if (!o.upper.empty() && o.upper <= o.lower) return {};
  o.may_pause = true;
  const auto inner = kv.database().scan(kv_family, o);
  bounded_cursor cursor(*inner, bytes_left, version_bytes);
  const bool ends_at_limit = r.limit > 0 && r.skip_count && !r.count_only;
  std::int64_t count = 0;
  auto done = walk_keys(cursor, o.lower, r.at > 0 ? r.at : kv.current(),
                        [&](const stored_version&) { return !ends_at_limit || count++ < r.limit; });
  bytes_left -= std::min(bytes_left, cursor.bytes_read());
  return done;
}

/// Subtracts the size of one key's value from `bytes_left`.
result<void> charge_lookup(state& kv, const range_request& r, std::uint64_t& bytes_left) {
  const auto found = kv.range(r);
  if (!found && found.error().code == errc::storage) return tl::unexpected(found.error());
  if (!found || found->kvs.empty()) return {}; // Applying the transaction reports other errors.
  if (const auto& value = found->kvs.front()->value) bytes_left -= std::min<std::uint64_t>(bytes_left, value->size());
  return {};
}

/// Collects the reads that scan a range or return a stored value.
void collect_costly_reads(const txn_request& txn, std::vector<range_request>& out) {
  for (const auto& c : txn.compares)
    if (!c.keys.range_end.empty()) out.push_back({.keys = c.keys});
  for (const auto* branch : {&txn.success, &txn.failure})
    for (const auto& op : *branch) {
      if (const auto* range = std::get_if<range_request>(&op)) {
        if (!range->keys.range_end.empty() || (!range->keys_only && !range->count_only)) out.push_back(*range);
      } else if (const auto* update = std::get_if<put_request>(&op)) {
        if (update->prev_kv) out.push_back({.keys = {update->key, {}}});
        if (update->ignore_value) out.push_back({.keys = {update->key, {}}});
      } else if (const auto* removal = std::get_if<delete_range_request>(&op)) {
        if (removal->prev_kv) out.push_back({.keys = removal->keys});
      } else {
        collect_costly_reads(*std::get<std::shared_ptr<const txn_request>>(op), out);
      }
    }
}

} // namespace

result<bool> scans_less_than(state& kv, const txn_request& txn, std::uint64_t bytes_max) {
  std::vector<range_request> reads;
  collect_costly_reads(txn, reads);
  // One value always fits, so the usual compare-and-swap needs no lookup.
  if (reads.size() == 1 && reads.front().keys.range_end.empty()) return true;
  auto bytes_left = bytes_max;
  for (const auto& r : reads) {
    const auto ok = r.keys.range_end.empty() ? charge_lookup(kv, r, bytes_left) : charge_scan(kv, r, bytes_left);
    if (!ok) return tl::unexpected(ok.error());
    if (bytes_left == 0) break;
  }
  return bytes_left > 0;
}

result<void> state::walk(const key_range& keys, revision at, const visitor& visit, bool is_bulk) const {
  auto o = bounds(keys);
  if (!o.upper.empty() && o.upper <= o.lower) return {};
  o.fill_cache = !is_bulk;
  o.one_prefix = keys.range_end.empty();
  auto cursor = store_->scan(kv_family, o);
  // The Bloom filters apply only to a complete key. Moving on from a single key would read its neighbor's value.
  const auto from = o.one_prefix ? version_key(o.lower, {at, newest_sub}) : o.lower;
  return walk_keys(
      *cursor, from, at, [&](const stored_version& v) { return visit({v.prefix, v.at, v.record, nullptr}); },
      o.one_prefix);
}

result<void> state::walk_newest(const key_range& keys, const visitor& visit, bool is_bulk) const {
  auto at = pending_.lower_bound(keys.key);
  auto inside = [&] { return at != pending_.end() && keys.contains(at->first); };
  bool go_on = true;
  auto visit_pending = [&] {
    live v;
    v.ready = at->second;
    go_on = v.ready == nullptr || visit(v);
    ++at;
  };
  const auto merge = [&](const live& stored) {
    if (!inside()) return go_on = visit(stored);
    auto key = unescaped(stored.prefix);
    while (go_on && inside() && at->first < key)
      visit_pending();
    if (!go_on) return false;
    if (inside() && at->first == key)
      visit_pending();
    else
      go_on = visit(stored);
    return go_on;
  };
  if (auto done = walk(keys, mark_.current, merge, is_bulk); !done) return done;
  while (go_on && inside())
    visit_pending();
  return {};
}

result<void> state::walk_bounded(const range_request& r, revision at, const visitor& visit,
                                 range_response& page) const {
  constexpr std::size_t usual_page_bytes = 1 << 20, read_factor = 16;
  auto o = bounds(r.keys);
  if (!o.upper.empty() && o.upper <= o.lower) return {};
  o.fill_cache = !r.bounded_scan && r.bytes_max == 0;
  o.may_pause = true;
  const auto inner = store_->scan(kv_family, o);
  const auto page_bytes = r.bytes_max > 0 ? std::min(r.bytes_max, usual_page_bytes) : usual_page_bytes;
  bounded_cursor cursor(*inner, read_factor * page_bytes);
  auto done = walk_keys(cursor, o.lower, at,
                        [&](const stored_version& v) { return visit({v.prefix, v.at, v.record, nullptr}); });
  page.next_key = cursor.next_key();
  page.more = page.more || !page.next_key.empty();
  return done;
}

bool state::add_to_range(const range_request& r, const live& v, range_response& out, std::size_t& page_bytes) const {
  ++out.count;
  if (r.count_only) return true;
  if ((r.limit > 0 && out.count > r.limit) || (r.bytes_max > 0 && page_bytes >= r.bytes_max)) {
    out.more = true;
    return !r.skip_count;
  }
  const auto& kv = *out.kvs.emplace_back(materialize(v, !r.keys_only));
  page_bytes += kv.key.size() + (kv.value ? kv.value->size() : 0);
  return true;
}

result<range_response> state::range_at(const range_request& r, revision at) const {
  range_response out;
  out.header_revision = mark_.current;
  if (r.at == 0 && r.keys.range_end.empty()) { // Mostly known without a look into the engine.
    auto newest = find_newest(r.keys.key, !r.keys_only && !r.count_only);
    if (!newest) return tl::unexpected(newest.error());
    if (!*newest) return out;
    out.count = 1;
    live found;
    found.ready = std::move(*newest);
    if (!r.count_only) out.kvs.push_back(materialize(found, !r.keys_only));
    return out;
  }
  std::size_t page_bytes = 0;
  auto visit = [&](const live& v) { return add_to_range(r, v, out, page_bytes); };
  const bool is_bulk = r.bytes_max > 0 || r.keys.range_end.empty();
  const bool is_bounded = accepts_short_page(r) && !r.keys.range_end.empty() && pending_.empty();
  // An explicit revision is never newer than what is committed, except the newest itself.
  auto done = is_bounded  ? walk_bounded(r, at, visit, out)
              : r.at == 0 ? walk_newest(r.keys, visit, is_bulk)
                          : walk(r.keys, at, visit, is_bulk);
  if (!done) return tl::unexpected(done.error());
  if (r.skip_count && out.more) out.count = std::ssize(out.kvs);
  return out;
}

result<revision> state::prepare_range(const range_request& r) {
  if (auto ok = check(r); !ok) return tl::unexpected(ok.error());
  auto at = r.at > 0 ? r.at : mark_.current;
  if (at > mark_.current) return failure(error{errc::future_revision, {}});
  if (auto first = readable_from(r.keys); r.at > 0 && at < first) return failure(error{errc::compacted, {}, first});
  if (r.at > 0 || !r.keys.range_end.empty())
    if (auto ok = commit(); !ok) return failure(error{errc::storage, ok.error().text()});
  return at;
}

result<range_response> state::range(const range_request& r) {
  const auto at = prepare_range(r);
  if (!at) return tl::unexpected(at.error());
  return range_at(r, *at);
}

result<bool> state::range_step(const range_request& r, range_progress& progress) {
  auto& out = progress.response;
  if (r.keys.range_end.empty() || accepts_short_page(r)) {
    auto whole = range(r);
    if (!whole) return tl::unexpected(whole.error());
    out = std::move(*whole);
    return true;
  }
  if (const auto ok = prepare_range(r); !ok) return tl::unexpected(ok.error());
  if (r.at <= 0 && out.header_revision < std::min(readable_from(r.keys), mark_.current)) progress = range_progress();
  auto rest = r;
  if (out.next_key.empty())
    out.header_revision = mark_.current;
  else
    rest.keys.key = out.next_key;
  auto visit = [&](const live& v) { return add_to_range(r, v, out, progress.bytes); };
  range_response position;
  if (const auto ok = walk_bounded(rest, r.at > 0 ? r.at : out.header_revision, visit, position); !ok)
    return tl::unexpected(ok.error());
  out.next_key = std::move(position.next_key);
  if (r.skip_count && out.more) out.count = std::ssize(out.kvs);
  return out.next_key.empty();
}

} // namespace troupe::storage::mvcc
