#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::text {

/// Compressed text that can be inserted into any gzip stream.
struct gzip_segment {
  std::string_view blocks;
  std::uint32_t crc = 0, plain_bytes = 0;

  [[nodiscard]] bool compresses_well() const noexcept { return blocks.size() <= plain_bytes / 2; }
};

/// Writes one gzip member from parts, and favors speed. Data that does not shrink by half, such as base64, is the
/// slowest to compress and to decompress, so most of it is stored as it is.
class gzip_writer {
public:
  /// Each part is compressed on its own, so parts should have at least 100 KB.
  [[nodiscard]] std::string write(std::string_view part, bool last);
  /// Continues the stream with a segment. Call `write` first, because it writes the header.
  void append(std::string& out, const gzip_segment& segment);
  /// Appends the compressed text to `storage`, which the result points into.
  [[nodiscard]] static gzip_segment make_segment(std::string& storage, std::string_view plain);

private:
  void compress(std::string& out, std::string_view slice);

  bool started_ = false;
  bool compresses_well_ = true;
  std::size_t bytes_to_store_ = 0; ///< Until the next attempt to compress.
  std::uint32_t crc_ = 0, size_ = 0;
};

[[nodiscard]] std::string gzip(std::string_view plain);

/// Returns nothing if the input is malformed or the result is larger than `bytes_max`.
[[nodiscard]] std::optional<std::string> gunzip(std::string_view packed, std::size_t bytes_max);

} // namespace troupe::text
