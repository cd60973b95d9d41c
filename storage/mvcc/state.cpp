#include "storage/mvcc/state.hpp"
#include "storage/mvcc/codec.hpp"
#include "storage/mvcc/keys.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::storage::mvcc {

namespace {
constexpr std::uint8_t mark_version = 2, unplaced_version = 1;
} // namespace

std::string encode(const mark& m) {
  std::string out;
  writer w(out);
  w.byte(m.placed ? mark_version : unplaced_version);
  w.number(m.index);
  w.number(m.term);
  w.signed_number(m.current);
  w.signed_number(m.compacted);
  w.signed_number(m.scrubbed.main);
  w.number(m.scrubbed.sub);
  return out;
}

engine::result<mark> decode_mark(std::string_view stored) {
  mark m;
  reader in(stored);
  auto version = in.byte();
  m.placed = version >= mark_version;
  if (version > mark_version)
    return engine::failure(engine::error{engine::errc::newer_format, fmt::format("mark version {}", version)});
  m.index = in.number();
  m.term = in.number();
  m.current = in.signed_number();
  m.compacted = in.signed_number();
  m.scrubbed.main = in.signed_number();
  m.scrubbed.sub = static_cast<std::uint32_t>(in.number());
  if (!in.done())
    return engine::failure(engine::error{engine::errc::damaged, "key-value state: the mark cannot be decoded"});
  return m;
}

std::vector<engine::family_options> state::families() {
  return {{"kv", version_suffix_bytes}, {"revisions"}, {"leases"}, {"meta"}};
}

engine::result<std::unique_ptr<state>> state::open(std::shared_ptr<engine::engine> store, state_config config) {
  std::unique_ptr<state> self(new state(std::move(store), config));
  if (auto ok = self->load(); !ok) return tl::unexpected(ok.error());
  self->durable_ = self->mark_.index; // What a fresh engine shows has survived.
  return self;
}

engine::result<void> state::reload() {
  changes_.clear();
  pending_.clear();
  leases_.clear();
  attached_keys_ = 0;
  fences_.clear();
  floors_.clear();
  mark_ = {};
  pruned_ = {};
  forgetting_.clear();
  dirty_ = false;
  recent_ = recent_versions(config_.recent_bytes);
  return load();
}

engine::result<void> state::load() {
  auto stored = store_->find(meta_family, mark_key);
  if (!stored) return tl::unexpected(stored.error());
  if (*stored) {
    auto m = decode_mark(**stored);
    if (!m) return tl::unexpected(m.error());
    mark_ = *m;
  }
  // The mark and the versions are written together: a version beyond the mark means that they come apart.
  auto cursor = store_->scan(revision_family, {});
  cursor->seek_last();
  if (cursor->valid()) {
    auto at = parse_revision(cursor->key());
    if (!at || at->main > mark_.current) return damaged("found versions that are newer than the current revision");
  }
  if (auto ok = cursor->status(); !ok) return ok;
  if (auto ok = load_placement(); !ok) return ok;
  return load_leases();
}

engine::result<void> state::load_leases() {
  auto cursor = store_->scan(lease_family, {});
  for (cursor->seek({}); cursor->valid(); cursor->next()) {
    auto key = cursor->key();
    if (key.size() < 8) return damaged("a lease cannot be decoded");
    auto id = parse_lease(key);
    if (key.size() == 8) {
      reader in(cursor->value());
      leases_[id].ttl_seconds = in.signed_number();
      if (!in.done()) return damaged("a lease cannot be decoded");
    } else if (auto it = leases_.find(id); it != leases_.end()) {
      it->second.keys.emplace(key.substr(8));
      ++attached_keys_;
    } else {
      return damaged("a key is attached to a lease that does not exist");
    }
  }
  return cursor->status();
}

void state::write_mark(engine::batch& out) const { out.put(meta_family, mark_key, encode(mark_)); }

void state::skip(std::uint64_t index, std::uint64_t term) {
  mark_.index = index;
  mark_.term = term;
  dirty_ = true;
}

engine::result<void> state::commit() {
  if (!dirty_) {
    store_->rest();
    return {};
  }
  write_mark(changes_);
  if (auto ok = store_->write(changes_, engine::durability::deferred); !ok) return ok;
  changes_.clear();
  pending_.clear();
  dirty_ = false;
  constexpr std::uint64_t spacing = 64; // Entries between checkpoints: the log keeps at most so many too many.
  if (!checkpoints_.empty() && mark_.index < checkpoints_.back().index + spacing) return {};
  checkpoints_.push_back({store_->sequence(), mark_.index});
  // An update of a key that is not cached searches every level of the engine, and a larger store has more active keys.
  const auto sharers = store_->sharers();
  const auto key_bytes = std::min<std::uint64_t>(store_->size_bytes() / 4, config_.recent_key_bytes / sharers);
  recent_.set_limit(config_.recent_bytes / sharers, key_bytes);
  return {};
}

engine::result<void> state::commit_when_due() {
  if (changes_.bytes() < config_.batch_bytes) return {};
  return commit();
}

engine::result<void> state::start_flush() {
  if (auto ok = commit(); !ok) return ok;
  return store_->flush(false);
}

std::size_t state::memory_bytes() const noexcept {
  constexpr std::size_t node_bytes = 128; // A tree node with a typical key
  return recent_.memory_bytes() + 2 * changes_.bytes() + node_bytes * (leases_.size() + attached_keys_);
}

void state::age() {
  recent_.age();
  store_->empty_cache();
}

engine::result<std::shared_ptr<const engine::view>> state::snapshot() {
  if (auto ok = commit(); !ok) return tl::unexpected(ok.error());
  return store_->snapshot();
}

std::uint64_t state::durable_index() {
  auto flushed = store_->flushed_sequence();
  for (; !checkpoints_.empty() && checkpoints_.front().sequence <= flushed; checkpoints_.pop_front())
    durable_ = checkpoints_.front().index;
  if (!dirty_ && flushed >= store_->sequence()) durable_ = mark_.index; // Nothing was written since.
  return durable_;
}

result<key_value_ptr> state::find_newest(const std::string& key, bool with_value) const {
  if (auto known = recent_.find(key, with_value)) return *known;
  if (auto it = pending_.find(key); it != pending_.end()) return it->second;
  auto prefix = version_prefix(key);
  engine::scan_options o;
  o.lower = prefix;
  o.one_prefix = true;
  auto cursor = store_->scan(kv_family, o);
  cursor->seek(version_key(prefix, {mark_.current, newest_sub}));
  key_value_ptr found;
  if (cursor->valid()) {
    auto stored = parse_version(cursor->key());
    if (!stored) return failure(error{errc::storage, "a version key cannot be decoded"});
    if (stored->prefix == prefix) {
      auto record = decode_record(cursor->value());
      if (!record) return failure(error{errc::storage, "a version cannot be decoded"});
      if (!record->removal) found = materialize({stored->prefix, stored->at, *record, nullptr}, true);
    }
  } else if (auto ok = cursor->status(); !ok) {
    return failure(error{errc::storage, ok.error().text()});
  }
  recent_.put(key, found);
  return found;
}

key_value_ptr state::materialize(const live& v, bool with_value) {
  if (v.ready && with_value) return v.ready;
  auto kv = std::make_shared<key_value>();
  if (v.ready) {
    *kv = *v.ready;
    kv->value = nullptr;
    return kv;
  }
  kv->key = unescaped(v.prefix);
  kv->mod_revision = v.at.main;
  kv->create_revision = v.record.create_revision;
  kv->version = v.record.version;
  kv->lease = v.record.lease;
  if (with_value) kv->value = make_bytes(std::string(v.record.value));
  return kv;
}

} // namespace troupe::storage::mvcc
