#include "storage/log/frames.hpp"
#include "storage/engine/checksum.hpp"
#include <algorithm>

// The journal consists of the files `00000001.journal`, `00000002.journal` and so on. Each is 16 MiB, but can be larger
// for a large write or smaller on a nearly full disk. Integers are fixed-size and little-endian. The file header is:
//
//   Bytes  Field
//   4      `TRPJ`
//   4      Version, 1
//   4      File number
//   4      Salt: random and nonzero
//
// Frames follow at multiples of 8 bytes, with zeros after the last one:
//
//   Bytes   Field
//   4       The salt
//   4       Size of the payload plus the final byte
//   4       CRC-32C, seeded with the salt, of the size and everything after this field
//   4       Number of bytes at the start of the file that were already synced when this frame was written
//   Varies  Payload: a sequence of changes (journal_index.cpp)
//   1       The value 1, so that no frame ends in zeros

namespace troupe::storage::log {

namespace {

constexpr std::string_view magic = "TRPJ";
constexpr std::uint32_t journal_format = 1;
constexpr std::size_t alignment = 8;
/// Of a frame: the salt, by which it is found, size of the payload, checksum, `synced`.
constexpr std::size_t salt_at = 0, size_at = 4, sum_at = 8, synced_at = 12, head_bytes = 16;

void put(std::string& out, std::uint32_t x) {
  for (int shift = 0; shift < 32; shift += 8) out.push_back(static_cast<char>(x >> shift));
}
void put_at(std::string& out, std::size_t place, std::uint32_t x) {
  for (int shift = 0; shift < 32; shift += 8) out[place++] = static_cast<char>(x >> shift);
}
std::uint32_t take(std::string_view in, std::size_t place) {
  std::uint32_t x = 0;
  for (std::size_t i = 0; i < 4; ++i) x |= std::uint32_t{static_cast<std::uint8_t>(in[place + i])} << (8 * i);
  return x;
}

/// Behind the payload: whoever drops the zeros at the end of a file must not drop a part of its last frame.
constexpr char end_mark = 1;

std::size_t aligned(std::size_t n) { return (n + alignment - 1) / alignment * alignment; }

/// The size is in the sum, too: it decides which bytes are.
std::uint32_t sum_of(std::string_view whole, std::uint32_t salt) {
  return engine::crc32c(whole.substr(synced_at), engine::crc32c(whole.substr(size_at, 4), salt));
}

} // namespace

std::string encode(const preamble& p) {
  std::string out(magic);
  put(out, journal_format);
  put(out, p.number);
  put(out, p.salt);
  return out;
}

std::optional<preamble> decode_preamble(std::string_view file) {
  if (file.size() < preamble_bytes || !file.starts_with(magic) || take(file, 4) != journal_format) return std::nullopt;
  return preamble{take(file, 8), take(file, 12)};
}

void frame_writer::begin() {
  constexpr std::size_t kept = 128 << 10; // One large write should not keep its memory for ever.
  if (bytes_.capacity() > kept) std::string().swap(bytes_);
  bytes_.assign(head_bytes, '\0');
}

std::string_view frame_writer::finish(std::uint32_t salt, std::uint32_t synced) {
  bytes_.push_back(end_mark);
  auto payload = static_cast<std::uint32_t>(bytes_.size() - head_bytes);
  put_at(bytes_, salt_at, salt);
  put_at(bytes_, size_at, payload);
  put_at(bytes_, synced_at, synced);
  put_at(bytes_, sum_at, sum_of(bytes_, salt));
  bytes_.resize(aligned(bytes_.size()), '\0');
  return bytes_;
}

std::optional<frame> frame_reader::at(std::size_t place) const {
  if (place + head_bytes >= file_.size() || take(file_, place + salt_at) != salt_) return std::nullopt;
  std::size_t payload = take(file_, place + size_at);
  if (payload < 2 || payload > file_.size() - place - head_bytes) return std::nullopt;
  auto whole = file_.substr(place, head_bytes + payload);
  if (sum_of(whole, salt_) != take(whole, sum_at) || whole.back() != end_mark) return std::nullopt;
  return frame{place + head_bytes, whole.substr(head_bytes, payload - 1), take(whole, synced_at)};
}

std::optional<frame> frame_reader::next() {
  auto found = at(at_);
  if (found) at_ = aligned(found->payload_at + found->payload.size() + 1);
  return found;
}

tail frame_reader::rest() const {
  auto behind = file_.substr(std::min(at_, file_.size()));
  if (behind.find_first_not_of('\0') == std::string_view::npos) return tail::clean;
  for (auto place = aligned(at_ + 1); place < file_.size(); place += alignment)
    if (auto later = at(place); later && later->synced > at_) return tail::damaged;
  return tail::torn;
}

} // namespace troupe::storage::log
