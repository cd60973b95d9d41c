#include "storage/log/journal_index.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/raft/encoding.hpp"

// A change has a kind (1 byte), a size (4 bytes) and a body, encoded as in `storage/raft/encoding.hpp`:
//
//   Kind  Body
//   0     An entry. It replaces all entries at or after its index.
//   1     Hard state: term, vote and commit index. In a one-member group, every written entry is committed, so the
//         commit index can be omitted.
//   2     A received snapshot that replaces all entries: index, term and members
//   3     The snapshot that this member would send, with the same fields. Index 0 is the initial record.
//   4     Index and term of the entry before the first retained one
//   5     Start of a file: the last index before it (8 bytes) and the end offset of the previous file (8 bytes)
//
// The first frame of each file has the kinds 5, 1, 3 and 4, so earlier files are needed only for their log entries. A
// file is deleted when none of its entries is needed.
//
// A command in an entry has a version byte (1), a verb byte (0 transaction, 1 lease grant, 2 lease revoke, 3
// compaction), and the fields in the order of `storage/mvcc/wire.cpp`.

namespace troupe::storage::log {

namespace {

/// Of each change: its kind, which is its place in the variant, the size of what follows, and that.
constexpr std::size_t item_head_bytes = 5;

void put_number(std::string& out, std::uint64_t x, int bytes) {
  for (int i = 0; i < bytes; ++i) out.push_back(static_cast<char>(x >> (8 * i)));
}
std::uint64_t take_number(std::string_view in, std::size_t at, std::size_t bytes) {
  std::uint64_t x = 0;
  for (std::size_t i = 0; i < bytes; ++i) x |= std::uint64_t{static_cast<std::uint8_t>(in[at + i])} << (8 * i);
  return x;
}

std::string encode(const origin& o) {
  std::string out;
  put_number(out, o.last.value, 8);
  put_number(out, o.end_before, 8);
  return out;
}

std::string encode_body(const change& c) {
  if (auto* hard = std::get_if<raft::hard_state>(&c)) return raft::encode(*hard);
  if (auto* i = std::get_if<installed>(&c)) return raft::encode(*i->state);
  if (auto* m = std::get_if<marked>(&c)) return raft::encode(*m->state);
  if (auto* s = std::get_if<started>(&c))
    return raft::encode(raft::snapshot_meta{s->before_first.index, s->before_first.term, {}});
  return encode(std::get<origin>(c));
}

std::optional<change> decode(std::size_t kind, std::string_view body, const place& where) {
  if (kind == 0) {
    auto e = raft::decode_entry(body);
    if (!e) return std::nullopt;
    auto found = where;
    found.term = e->term;
    return stored_entry{e->index, found};
  }
  if (kind == 1) {
    auto hard = raft::decode_hard_state(body);
    return hard ? std::optional<change>(*hard) : std::nullopt;
  }
  if (kind == 5) {
    if (body.size() != 16) return std::nullopt;
    return origin{{take_number(body, 0, 8)}, take_number(body, 8, 8)};
  }
  if (kind > 5) return std::nullopt;
  auto meta = raft::decode_snapshot_meta(body);
  if (!meta) return std::nullopt;
  if (kind == 4) return started{{meta->term, meta->index}};
  auto state = std::make_shared<const raft::snapshot_meta>(std::move(*meta));
  return kind == 2 ? change(installed{std::move(state)}) : change(marked{std::move(state)});
}

} // namespace

void put(std::string& payload, change& c, std::string_view entry, std::string_view tail) {
  auto* e = std::get_if<stored_entry>(&c);
  std::string body;
  if (!e) entry = body = encode_body(c);
  payload.push_back(static_cast<char>(c.index()));
  put_number(payload, entry.size() + tail.size(), 4);
  if (e) {
    e->where.at = static_cast<std::uint32_t>(payload.size());
    e->where.bytes = static_cast<std::uint32_t>(entry.size() + tail.size());
    e->where.sum = engine::crc32c(tail, engine::crc32c(entry));
  }
  payload.append(entry).append(tail);
}

std::optional<std::vector<change>> decode_changes(std::string_view payload, std::uint32_t file, std::size_t at) {
  std::vector<change> out;
  for (std::size_t next = 0; next < payload.size();) {
    if (payload.size() - next < item_head_bytes) return std::nullopt;
    auto kind = static_cast<std::uint8_t>(payload[next]);
    auto bytes = static_cast<std::size_t>(take_number(payload, next + 1, 4));
    next += item_head_bytes;
    if (bytes > payload.size() - next) return std::nullopt;
    auto body = payload.substr(next, bytes);
    place where{file, static_cast<std::uint32_t>(at + next), static_cast<std::uint32_t>(bytes), 0, {}};
    if (kind == 0) where.sum = engine::crc32c(body);
    auto c = decode(kind, body, where);
    if (!c) return std::nullopt;
    out.push_back(std::move(*c));
    next += bytes;
  }
  return out;
}

bool journal_index::take(const change& c) {
  return std::visit([this](auto& each) { return add(each); }, c);
}

bool journal_index::add(const stored_entry& e) {
  if (e.index > last_ + 1 || e.index <= start_.index) return false;
  if (e.index < first_) { // What it replaces lay in a file that is no longer needed.
    places_.clear();
    first_ = e.index;
  }
  places_.resize(e.index - first_);
  places_.push_back(e.where);
  last_ = e.index;
  return true;
}

bool journal_index::add(const raft::hard_state& h) {
  hard_ = h;
  return true;
}

bool journal_index::add(const installed& i) {
  places_.clear();
  snapshot_ = i.state;
  start_ = {i.state->term, i.state->index};
  last_ = i.state->index;
  first_ = last_ + 1;
  return true;
}

bool journal_index::add(const marked& m) {
  snapshot_ = m.state;
  return true;
}

bool journal_index::add(const started& s) {
  if (s.before_first.index > last_) return false;
  start_ = s.before_first;
  for (; first_ <= start_.index && !places_.empty(); ++first_) places_.pop_front();
  if (places_.empty()) first_ = last_ + 1;
  return true;
}

/// In the oldest file it tells what lies before; in the others it is known.
bool journal_index::add(const origin& o) {
  if (o.last == last_) return true;
  if (!places_.empty() || last_ || start_.index) return false;
  last_ = o.last;
  first_ = last_ + 1;
  return true;
}

std::optional<std::uint32_t> journal_index::oldest_file() const {
  return places_.empty() ? std::nullopt : std::optional(places_.front().file);
}

std::vector<change> journal_index::summary(std::uint64_t end_before) const {
  return {origin{last_, end_before}, hard_, marked{snapshot_}, started{start_}};
}

} // namespace troupe::storage::log
