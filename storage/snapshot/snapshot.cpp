#include "storage/snapshot/snapshot.hpp"
#include "storage/engine/checksum.hpp"
#include <cstring>
#include <fmt/format.h>

// A Raft snapshot is a sequence of chunks. Integers are fixed-size and little-endian, and strings have 32-bit lengths.
//
//   Bytes   Field
//   4       `TSNP`
//   1       Version, 1
//   1       Kind: 1 begin, 2 data, 3 end
//   4       Chunk number, from 0
//   4       Payload size
//   4       CRC-32C of the preceding 14 bytes and the payload
//   Varies  Payload
//
//   Begin  A description string (the encoded Raft snapshot mark), the number of column families and their names
//   Data   Records of family (1 byte), key and value, sorted by family and key
//   End    The record count (8 bytes) and the CRC-32C of all data payloads (4 bytes). A snapshot without this chunk is
//          invalid.

namespace troupe::storage::snapshot {

namespace {

constexpr std::string_view magic = "TSNP";
constexpr char format_version = 1;

template <class T> T load(std::string_view bytes, std::size_t at) {
  T x;
  std::memcpy(&x, bytes.data() + at, sizeof x);
  return x;
}

} // namespace

// magic (4), version (1), kind (1), number (4), payload size (4), CRC-32C of all before and the payload (4), payload.
std::string frame(chunk_kind kind, std::uint32_t number, std::string_view payload) {
  std::string out(magic);
  out.reserve(chunk_header_bytes + payload.size());
  out.push_back(format_version);
  out.push_back(static_cast<char>(kind));
  append_number(out, number);
  append_number(out, static_cast<std::uint32_t>(payload.size()));
  append_number(out, engine::crc32c(payload, engine::crc32c(out)));
  out.append(payload);
  return out;
}

engine::result<std::size_t> chunk_size(std::string_view header) {
  if (!header.starts_with(magic)) return fail(engine::errc::damaged, "expected the start of a chunk");
  if (header[4] > format_version)
    return fail(engine::errc::newer_format, fmt::format("chunk format {} is unknown", int(header[4])));
  auto kind = header[5];
  auto size = load<std::uint32_t>(header, 10);
  if (header[4] != format_version || kind < 1 || kind > 3 || size > chunk_bytes_max)
    return fail(engine::errc::damaged, "a chunk header is invalid");
  return chunk_header_bytes + size;
}

engine::result<parsed_chunk> parse(std::string_view bytes) {
  if (bytes.size() < chunk_header_bytes) return fail(engine::errc::missing, "the data ends inside of a chunk");
  auto size = chunk_size(bytes);
  if (!size) return tl::unexpected(size.error());
  if (bytes.size() < *size) return fail(engine::errc::missing, "the data ends inside of a chunk");
  auto payload = bytes.substr(chunk_header_bytes, *size - chunk_header_bytes);
  if (engine::crc32c(payload, engine::crc32c(bytes.substr(0, 14))) != load<std::uint32_t>(bytes, 14))
    return fail(engine::errc::damaged, "a chunk has a wrong checksum");
  return parsed_chunk{{static_cast<chunk_kind>(bytes[5]), load<std::uint32_t>(bytes, 6), payload}, *size};
}

exporter::exporter(std::shared_ptr<const engine::view> source, std::vector<engine::family_options> families,
                   std::string description, std::size_t chunk_bytes)
    : source_(std::move(source)), families_(std::move(families)), description_(std::move(description)),
      chunk_bytes_(chunk_bytes) {}

std::string exporter::begin() const {
  std::string out;
  append_text(out, description_);
  append_number(out, static_cast<std::uint32_t>(families_.size()));
  for (auto& f : families_) append_text(out, f.name);
  return out;
}

std::string exporter::end() const {
  std::string out;
  append_number(out, records_);
  append_number(out, checksum_);
  return out;
}

engine::result<std::optional<std::string>> exporter::next() {
  if (done_) return std::nullopt;
  if (number_ == 0) return frame(chunk_kind::begin, number_++, begin());
  std::string payload;
  for (; at_ < families_.size() && payload.size() < chunk_bytes_; ++at_, cursor_.reset()) {
    if (!cursor_) {
      cursor_ = source_->scan(at_, {});
      cursor_->seek({});
    }
    for (; cursor_->valid() && payload.size() < chunk_bytes_; cursor_->next(), ++records_) {
      append_number(payload, at_);
      append_text(payload, cursor_->key());
      append_text(payload, cursor_->value());
    }
    if (cursor_->valid()) break; // The chunk is full.
    if (auto ok = cursor_->status(); !ok) return tl::unexpected(ok.error());
  }
  if (payload.empty()) {
    done_ = true;
    return frame(chunk_kind::end, number_++, end());
  }
  checksum_ = engine::crc32c(payload, checksum_);
  return frame(chunk_kind::data, number_++, payload);
}

engine::result<void> importer::accept(const chunk& c) {
  engine::result<void> ok;
  if (phase_ == phase::failed || phase_ == phase::finished) return fail(engine::errc::invalid, "unexpected chunk");
  bool starts = c.kind == chunk_kind::begin;
  if (c.number != number_ || starts != (phase_ == phase::begin)) ok = fail(engine::errc::damaged, "a chunk is missing");
  else if (starts) ok = begin(c.payload);
  else ok = c.kind == chunk_kind::data ? data(c.payload) : end(c.payload);
  ++number_;
  if (!ok) phase_ = phase::failed;
  return ok;
}

engine::result<void> importer::begin(std::string_view payload) {
  std::string_view description;
  std::uint32_t count;
  if (!take_text(payload, description) || !take_number(payload, count))
    return fail(engine::errc::damaged, "the first chunk cannot be decoded");
  bool same = count == families_.size();
  for (std::size_t i = 0; same && i < families_.size(); ++i) {
    std::string_view name;
    same = take_text(payload, name) && name == families_[i].name;
  }
  if (!same || !payload.empty()) return fail(engine::errc::foreign, "the column families do not match");
  description_ = description;
  phase_ = phase::data;
  return {};
}

engine::result<void> importer::data(std::string_view payload) {
  checksum_ = engine::crc32c(payload, checksum_);
  engine::batch changes;
  while (!payload.empty()) {
    engine::family where;
    std::string_view key, value;
    if (!take_number(payload, where) || where >= families_.size() || !take_text(payload, key) ||
        !take_text(payload, value))
      return fail(engine::errc::damaged, "a record cannot be decoded");
    changes.put(where, key, value);
    ++records_;
  }
  return target_.write(changes, engine::durability::deferred);
}

engine::result<void> importer::end(std::string_view payload) {
  std::uint64_t records;
  std::uint32_t checksum;
  if (!take_number(payload, records) || !take_number(payload, checksum) || !payload.empty())
    return fail(engine::errc::damaged, "the last chunk cannot be decoded");
  if (records != records_ || checksum != checksum_) return fail(engine::errc::damaged, "records are missing");
  if (auto ok = target_.flush(true); !ok) return ok;
  phase_ = phase::finished;
  return {};
}

} // namespace troupe::storage::snapshot
