#include "storage/backup/reader.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/mvcc/codec.hpp"
#include "storage/snapshot/snapshot.hpp"
#include <fmt/format.h>

namespace troupe::storage::backup {

std::string_view describe(errc code) noexcept {
  switch (code) {
    case errc::io: return "reading or writing failed";
    case errc::foreign:
      return "this is not a troupe backup";
    case errc::newer_format:
      return "the backup was written by a newer version of troupe";
    case errc::cut:
      return "the backup is truncated";
    case errc::damaged: return "the backup is damaged";
    case errc::not_empty: return "the target is not empty";
  }
  return "unknown error";
}

std::string error::text() const {
  std::string out(describe(code));
  if (!detail.empty()) out.append(": ").append(detail);
  return out;
}

namespace {

failure fail(errc code, std::string detail = {}) { return failure(error{code, std::move(detail)}); }

/// etcd's own snapshots are databases of bbolt, whose pages begin with 16 bytes before the magic number.
bool is_bbolt(std::string_view head) { return head.size() >= 20 && head.substr(16, 4) == "\xed\xda\x0c\xed"; }

error of_chunk(const engine::error& e) {
  return {e.code == engine::errc::newer_format ? errc::newer_format : errc::damaged, e.detail};
}

entry take_shard(mvcc::reader& in) {
  shard s;
  auto id = in.number();
  s.id = static_cast<std::uint32_t>(id);
  s.revision = in.signed_number();
  if (s.id != id || s.revision < 1) in.fail();
  return s;
}

entry take_lease(mvcc::reader& in) {
  lease l;
  l.id = in.signed_number();
  l.ttl_seconds = in.signed_number();
  if (l.id == 0 || l.ttl_seconds < 1) in.fail();
  return l;
}

entry take_key(mvcc::reader& in) {
  mvcc::key_value kv;
  kv.key = in.text();
  kv.create_revision = in.signed_number();
  kv.mod_revision = in.signed_number();
  kv.version = in.signed_number();
  kv.lease = in.signed_number();
  kv.value = mvcc::make_bytes(std::string(in.text()));
  if (kv.key.empty() || kv.create_revision < 1 || kv.mod_revision < kv.create_revision || kv.version < 1) in.fail();
  return kv;
}

} // namespace

reader::reader(source from) : from_(std::move(from)) {}

result<std::string> reader::take(std::size_t size) {
  std::string out(size, '\0');
  std::size_t have = 0;
  while (have < size) {
    auto n = from_(out.data() + have, size - have);
    if (!n) return fail(errc::io, n.error().message());
    if (*n == 0) break;
    have += *n;
  }
  out.resize(have);
  found_.file_bytes += have;
  return out;
}

result<void> reader::read_first_line() {
  auto line = take(first_line.size());
  if (!line) return tl::unexpected(line.error());
  digest_.add(*line);
  if (*line == first_line) return {};
  if (*line == first_line_of_one) {
    alone_.emplace();
    return {};
  }
  if (line->starts_with(first_line_start)) {
    if (line->size() < first_line.size()) return fail(errc::cut);
    return fail(errc::newer_format, "it starts with '" + line->substr(0, line->find('\n')) + "'");
  }
  auto more = take(4);
  if (more && is_bbolt(*line + *more)) return fail(errc::foreign, "it is a snapshot of etcd");
  return fail(errc::foreign);
}

result<header> reader::open() {
  if (auto ok = read_first_line(); !ok) return tl::unexpected(ok.error());
  auto more = read_chunk();
  if (!more) return tl::unexpected(more.error());
  mvcc::reader in(chunk_);
  if (alone_) alone_->revision = in.signed_number();
  found_.head.taken_seconds = in.signed_number();
  if (!alone_) found_.head.about = in.text();
  if (!in.done() || (alone_ && alone_->revision < 1)) return fail(errc::damaged, "the header cannot be decoded");
  if (alone_) found_.shards.push_back({*alone_});
  at_ = chunk_.size();
  return found_.head;
}

result<bool> reader::read_chunk() {
  auto head = take(snapshot::chunk_header_bytes);
  if (!head) return tl::unexpected(head.error());
  if (head->size() < snapshot::chunk_header_bytes) return fail(errc::cut);
  auto size = snapshot::chunk_size(*head);
  if (!size) return tl::unexpected(of_chunk(size.error()));
  auto payload = take(*size - head->size());
  if (!payload) return tl::unexpected(payload.error());
  auto whole = *head + *payload;
  if (whole.size() < *size) return fail(errc::cut);
  digest_.add(whole);
  auto chunk = snapshot::parse(whole);
  if (!chunk) return tl::unexpected(of_chunk(chunk.error()));
  if (chunk->value.number != number_ || (chunk->value.kind == snapshot::chunk_kind::begin) != (number_ == 0))
    return fail(errc::damaged, fmt::format("chunk {} is missing", number_));
  ++number_;
  if (chunk->value.kind == snapshot::chunk_kind::end) {
    if (auto ok = finish(chunk->value.payload); !ok) return tl::unexpected(ok.error());
    return false;
  }
  chunk_ = chunk->value.payload;
  at_ = 0;
  if (chunk->value.kind == snapshot::chunk_kind::data)
    sum_up(chunk_.starts_with(static_cast<char>(record_kind::shard)));
  return true;
}

void reader::sum_up(bool shard_begins) {
  found_.hash = engine::crc32c(chunk_, found_.hash);
  if (shard_begins) found_.shards.emplace_back();
  if (found_.shards.empty()) return; // Whoever looks at its first record refuses it.
  auto& s = found_.shards.back();
  s.hash = engine::crc32c(chunk_, s.hash);
  s.bytes += chunk_.size();
}

result<void> reader::finish(std::string_view payload) {
  mvcc::reader in(payload);
  auto leases = in.number(), keys = in.number(), checksum = in.number();
  if (!in.done()) return fail(errc::damaged, "the last chunk cannot be decoded");
  if (leases != found_.leases || keys != found_.keys || checksum != found_.hash)
    return fail(errc::damaged, fmt::format("only {} of {} keys were found", found_.keys, keys));
  auto padding = take((block_bytes - found_.file_bytes % block_bytes) % block_bytes);
  if (!padding) return tl::unexpected(padding.error());
  digest_.add(*padding);
  if (padding->find_first_not_of('\0') != std::string::npos)
    return fail(errc::damaged, "the padding at its end contains data");
  auto sum = take(text::sha256_size);
  if (!sum) return tl::unexpected(sum.error());
  if (sum->size() < text::sha256_size) return fail(errc::cut);
  if (*sum != digest_.finish()) return fail(errc::damaged, "the SHA-256 checksum at its end does not match");
  found_.sha256 = text::to_hex(*sum);
  auto behind = take(1);
  if (!behind) return tl::unexpected(behind.error());
  if (!behind->empty()) return fail(errc::damaged, "there is data after its end");
  finished_ = true;
  return {};
}

result<void> reader::count(const shard& s, bool begins_chunk) {
  if (!begins_chunk) return fail(errc::damaged, "a shard begins inside of a chunk");
  auto& all = found_.shards;
  if (all.size() > 1 && all[all.size() - 2].which.id >= s.id) return fail(errc::damaged, "shards out of order");
  all.back().which = s;
  last_key_.reset();
  return {};
}

result<void> reader::count(const entry& e, bool begins_chunk) {
  if (auto* s = std::get_if<shard>(&e)) return count(*s, begins_chunk);
  if (found_.shards.empty()) return fail(errc::damaged, "a record does not belong to any shard");
  auto& here = found_.shards.back();
  if (std::holds_alternative<lease>(e)) {
    if (last_key_) return fail(errc::damaged, "a lease record follows the key records");
    ++found_.leases, ++here.leases;
    return {};
  }
  auto& kv = std::get<mvcc::key_value>(e);
  if (last_key_ && kv.key <= *last_key_) return fail(errc::damaged, "keys out of order");
  if (kv.mod_revision > here.which.revision) return fail(errc::damaged, "a key has a higher revision than its shard");
  last_key_ = kv.key;
  ++found_.keys, ++here.keys;
  return {};
}

result<std::optional<entry>> reader::next() {
  if (alone_) return std::optional<entry>(*std::exchange(alone_, std::nullopt));
  while (!finished_ && at_ == chunk_.size())
    if (auto more = read_chunk(); !more) return tl::unexpected(more.error());
  if (finished_) return std::optional<entry>();
  auto left = std::string_view(chunk_).substr(at_);
  mvcc::reader in(left);
  auto kind = in.byte();
  std::optional<entry> out;
  if (kind == static_cast<int>(record_kind::lease)) out = take_lease(in);
  else if (kind == static_cast<int>(record_kind::key)) out = take_key(in);
  else if (kind == static_cast<int>(record_kind::shard)) out = take_shard(in);
  if (!out || !in.ok()) return fail(errc::damaged, "a record cannot be decoded");
  bool first = at_ == 0;
  at_ = chunk_.size() - in.rest().size();
  if (auto ok = count(*out, first); !ok) return tl::unexpected(ok.error());
  return out;
}

result<summary> verify(reader::source from) {
  reader r(std::move(from));
  if (auto head = r.open(); !head) return tl::unexpected(head.error());
  for (;;) {
    auto e = r.next();
    if (!e) return tl::unexpected(e.error());
    if (!*e) return r.found();
  }
}

} // namespace troupe::storage::backup
