#include "policies/text/gzip.hpp"
#include <algorithm>
#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>
#include <memory>
#include <zlib.h>

namespace troupe::text {

namespace {

/// 15 bits of window, and 16 for the gzip instead of the zlib wrapping.
constexpr int gzip_window = 15 + 16;
constexpr std::size_t slice_bytes = 384 << 10;
/// Poorly compressible data is sampled at this interval.
constexpr std::size_t sample_bytes = 16 << 10, sample_interval = 1 << 20;

struct deflate_memory {
  isal_zstream stream;
  alignas(64) std::uint8_t tables[ISAL_DEF_LVL1_MEDIUM];
  std::uint8_t output[slice_bytes + 1024];
};

void append_little_endian(std::string& out, std::size_t value, int bytes) {
  for (int i = 0; i < bytes; ++i)
    out += static_cast<char>(value >> (8 * i));
}

/// Writes uncompressed blocks (RFC 1951 section 3.2.4).
void append_stored(std::string& out, std::string_view rest) {
  while (!rest.empty()) {
    const auto block = rest.substr(0, 0xffff);
    out += '\0';
    append_little_endian(out, block.size(), 2);
    append_little_endian(out, ~block.size(), 2);
    out += block;
    rest.remove_prefix(block.size());
  }
}

} // namespace

void gzip_writer::compress(std::string& out, std::string_view slice) {
  const auto memory = std::make_unique_for_overwrite<deflate_memory>();
  auto& z = memory->stream;
  isal_deflate_stateless_init(&z);
  z.hist_bits = 0; // This selects the largest window. ISA-L 2.30 leaves the field uninitialized.
  z.level = 1;
  z.level_buf = memory->tables;
  z.level_buf_size = sizeof memory->tables;
  z.flush = FULL_FLUSH; // The output ends at a byte boundary, so any block can follow.
  z.next_in = reinterpret_cast<std::uint8_t*>(const_cast<char*>(slice.data()));
  z.avail_in = static_cast<std::uint32_t>(slice.size());
  z.next_out = memory->output;
  z.avail_out = sizeof memory->output;
  const std::size_t size = isal_deflate_stateless(&z) == COMP_OK ? z.total_out : slice.size();
  if (size < slice.size())
    out.append(reinterpret_cast<const char*>(memory->output), size);
  else
    append_stored(out, slice);
  if (slice.size() < sample_bytes) return;
  compresses_well_ = size <= slice.size() / 2;
  if (!compresses_well_) bytes_to_store_ = sample_interval;
}

std::string gzip_writer::write(std::string_view part, bool last) {
  std::string out;
  // Base64 has no quotes or spaces. A response that is mostly base64, such as a large Secret, starts with a sample.
  if (!started_ && part.size() > 2 * sample_bytes) {
    const auto middle = part.substr(part.size() / 2, sample_bytes);
    compresses_well_ = middle.find('"') != middle.npos || middle.find(' ') != middle.npos;
  }
  if (!compresses_well_) out.reserve(part.size() + 1024);
  if (!started_) out.append("\x1f\x8b\x08\0\0\0\0\0\x04\xff", 10);
  started_ = true;
  size_ += static_cast<std::uint32_t>(part.size());
  while (!part.empty()) {
    const auto to_compress = compresses_well_ ? slice_bytes : sample_bytes;
    const auto slice = part.substr(0, bytes_to_store_ > 0 ? bytes_to_store_ : to_compress);
    part.remove_prefix(slice.size());
    crc_ = crc32_gzip_refl(crc_, reinterpret_cast<const unsigned char*>(slice.data()), slice.size());
    if (bytes_to_store_ > 0) {
      bytes_to_store_ -= slice.size();
      append_stored(out, slice);
    } else {
      compress(out, slice);
    }
  }
  if (!last) return out;
  out.append("\x01\0\0\xff\xff", 5); // An empty final block.
  append_little_endian(out, crc_, 4);
  append_little_endian(out, size_, 4);
  return out;
}

void gzip_writer::append(std::string& out, const gzip_segment& segment) {
  out += segment.blocks;
  crc_ = static_cast<std::uint32_t>(crc32_combine(crc_, segment.crc, segment.plain_bytes));
  size_ += segment.plain_bytes;
}

gzip_segment gzip_writer::make_segment(std::string& storage, std::string_view plain) {
  gzip_writer writer;
  writer.started_ = true;
  const auto start = storage.size();
  storage += writer.write(plain, false);
  storage.shrink_to_fit();
  return {std::string_view(storage).substr(start), writer.crc_, writer.size_};
}

std::string gzip(std::string_view plain) { return gzip_writer().write(plain, true); }

std::optional<std::string> gunzip(std::string_view packed, std::size_t bytes_max) {
  z_stream z{};
  if (inflateInit2(&z, gzip_window) != Z_OK) return {};
  z.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
  z.avail_in = static_cast<uInt>(packed.size());
  std::string out;
  int result = Z_OK;
  while (result == Z_OK && out.size() <= bytes_max) {
    const auto used = out.size();
    out.resize(used + std::clamp<std::size_t>(packed.size() * 4, 4096, 1 << 20));
    z.next_out = reinterpret_cast<Bytef*>(out.data() + used);
    z.avail_out = static_cast<uInt>(out.size() - used);
    result = inflate(&z, Z_NO_FLUSH);
    out.erase(out.size() - z.avail_out);
  }
  inflateEnd(&z);
  if (result != Z_STREAM_END || out.size() > bytes_max) return {};
  return out;
}

} // namespace troupe::text
