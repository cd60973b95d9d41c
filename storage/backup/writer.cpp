#include "storage/backup/writer.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/mvcc/codec.hpp"
#include "storage/mvcc/keys.hpp"
#include "storage/mvcc/walk.hpp"
#include "storage/snapshot/snapshot.hpp"

// `troupe store snapshot save` and etcd's `Maintenance.Snapshot` write these parts:
//
// 1. The line `troupe-backup 2`
// 2. Chunks framed as in storage/snapshot/snapshot.cpp: one begin chunk, any number of data chunks and one end chunk
// 3. Zero padding to a multiple of 512 bytes
// 4. The SHA-256 hash of everything before it, which `etcdctl` verifies
//
// Unless a size is given, integers are LEB128 varints (zigzag-encoded if signed), and strings are length-prefixed.
//
// The begin chunk has the Unix time (signed) and an identity string, which is empty for a standalone store. A cluster's
// identity is JSON with `format` (1, or 2 with IPv6), `program`, `cluster` (`id`, `clusterCIDR`, `serviceCIDR`,
// `dnsAddress`, `domain`, optionally `network`) and `authority` (PEM). Unless keys were excluded, it also has
// `authorityKey` and `serviceAccountKey`. The optional `omittedShards` lists the shards whose objects the backup lacks.
//
// Data chunks contain whole records:
//
//   Kind      Fields
//   3, shard  Number and revision (signed). It starts a chunk, and the following records belong to this shard.
//   1, lease  ID and granted TTL (both signed)
//   2, key    Key; create revision, modification revision, version and lease (all signed); value
//
// Shards appear in numeric order. In each shard, leases come first, followed by keys in byte order. The end chunk has
// the lease count, the key count and the CRC-32C of all data payloads.
//
// Troupe also reads `troupe-backup 1`. Its begin chunk has a revision and a time, and it contains one shard without a
// shard record.
//
// A restore sets each shard's current and compacted revision to at least one above the backup's. It starts the log with
// a snapshot mark at index 1 and term 1, with the restored member as the only voter. When shards are merged,
// conflicting lease IDs are reassigned.

namespace troupe::storage::backup {

writer::writer(const header& h, std::size_t chunk_bytes) : chunk_bytes_(chunk_bytes) {
  emit(first_line);
  std::string payload;
  mvcc::writer out(payload);
  out.signed_number(h.taken_seconds);
  out.text(h.about);
  emit(snapshot::frame(snapshot::chunk_kind::begin, number_++, payload));
}

/// A chunk is of one shard, so that each has a hash of its own.
void writer::add(const shard& s) {
  close_chunk();
  mvcc::writer out(chunk_);
  out.byte(static_cast<std::uint8_t>(record_kind::shard));
  out.number(s.id);
  out.signed_number(s.revision);
}

void writer::add(const lease& l) {
  mvcc::writer out(chunk_);
  out.byte(static_cast<std::uint8_t>(record_kind::lease));
  out.signed_number(l.id);
  out.signed_number(l.ttl_seconds);
  ++leases_;
  if (chunk_.size() >= chunk_bytes_) close_chunk();
}

void writer::add(const mvcc::key_value& kv) {
  mvcc::writer out(chunk_);
  out.byte(static_cast<std::uint8_t>(record_kind::key));
  out.text(kv.key);
  out.signed_number(kv.create_revision);
  out.signed_number(kv.mod_revision);
  out.signed_number(kv.version);
  out.signed_number(kv.lease);
  out.text(kv.value ? std::string_view(*kv.value) : std::string_view());
  ++keys_;
  if (chunk_.size() >= chunk_bytes_) close_chunk();
}

void writer::close_chunk() {
  if (chunk_.empty()) return;
  checksum_ = engine::crc32c(chunk_, checksum_);
  emit(snapshot::frame(snapshot::chunk_kind::data, number_++, chunk_));
  chunk_.clear();
}

void writer::end() {
  close_chunk();
  std::string payload;
  mvcc::writer out(payload);
  out.number(leases_);
  out.number(keys_);
  out.number(checksum_);
  emit(snapshot::frame(snapshot::chunk_kind::end, number_++, payload));
  emit(std::string((block_bytes - size_ % block_bytes) % block_bytes, '\0'));
  ready_.append(digest_.finish());
}

void writer::emit(std::string_view bytes) {
  digest_.add(bytes);
  size_ += bytes.size();
  ready_.append(bytes);
}

std::string writer::take() { return std::exchange(ready_, {}); }

exporter::exporter(const header& h, std::vector<source> shards, std::size_t piece_bytes)
    : piece_bytes_(piece_bytes), shards_(std::move(shards)), out_(h, piece_bytes) {}

result<std::optional<std::string>> exporter::next() {
  while (out_.pending_bytes() < piece_bytes_ && at_ < shards_.size()) {
    auto& from = shards_[at_];
    if (!std::exchange(begun_, true)) {
      out_.add(from.which);
      const auto leases = read_leases(from);
      if (!leases) return tl::unexpected(leases.error());
      for (const auto& each : *leases) out_.add(each);
      next_.clear();
    }
    auto done = read_keys(from, next_, [this](const mvcc::key_value& kv) {
      out_.add(kv);
      return out_.pending_bytes() < piece_bytes_;
    });
    if (!done) return tl::unexpected(done.error());
    if (!*done) break;
    from.state.reset(); // What it keeps from being cleared away can go.
    ++at_;
    begun_ = false;
  }
  if (at_ == shards_.size() && !std::exchange(ended_, true)) out_.end();
  if (out_.pending_bytes() == 0) return std::optional<std::string>();
  return out_.take();
}

/// The family has an entry for each lease, and behind it one for each key that the lease holds.
result<std::vector<lease>> read_leases(const source& from) {
  constexpr std::size_t id_bytes = 8;
  std::vector<lease> out;
  auto cursor = from.state->scan(mvcc::lease_family, {});
  for (cursor->seek({}); cursor->valid();) {
    if (cursor->key().size() != id_bytes)
      return failure(error{errc::damaged, "a key is attached to a lease that does not exist"});
    mvcc::reader in(cursor->value());
    lease l{mvcc::parse_lease(cursor->key()), in.signed_number()};
    if (!in.done()) return failure(error{errc::damaged, "a lease cannot be decoded"});
    out.push_back(l);
    auto following = static_cast<std::uint64_t>(l.id) + 1;
    if (following == 0) return out; // It was the last one in the order of their bytes.
    cursor->seek(mvcc::lease_key(static_cast<mvcc::lease_id>(following)));
  }
  if (auto ok = cursor->status(); !ok) return failure(error{errc::io, ok.error().text()});
  return out;
}

result<bool> read_keys(const source& from, std::string& position, const std::function<bool(mvcc::key_value)>& take) {
  auto cursor = from.state->scan(mvcc::kv_family, {});
  bool full = false;
  auto ok = mvcc::walk_keys(*cursor, position, from.which.revision, [&](const mvcc::stored_version& v) {
    auto& r = v.record;
    full = !take(mvcc::key_value{mvcc::unescaped(v.prefix), r.create_revision, v.at.main, r.version, r.lease,
                                 mvcc::make_bytes(std::string(r.value))});
    if (full) position = mvcc::after_versions(v.prefix);
    return !full;
  });
  if (!ok) return failure(error{errc::io, ok.error().detail});
  return !full;
}

} // namespace troupe::storage::backup
