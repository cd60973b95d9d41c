#include "storage/restic/chunker.hpp"
#include <algorithm>
#include <bit>

namespace troupe::storage::restic {

namespace {

constexpr int polynomial_degree = 53;
constexpr std::size_t window_bytes = 64;
/// A fingerprint marks a boundary if these bits are zero.
constexpr std::uint64_t boundary_mask = (std::uint64_t{1} << 20) - 1;
constexpr std::size_t read_ahead_bytes = std::size_t{1} << 20;

/// The bits of both numbers are the coefficients of a polynomial over GF(2).
std::uint64_t remainder_of(std::uint64_t dividend, std::uint64_t divisor) {
  while (std::bit_width(dividend) >= std::bit_width(divisor))
    dividend ^= divisor << (std::bit_width(dividend) - std::bit_width(divisor));
  return dividend;
}

/// Returns the chunk of `earlier` that starts at an offset, for rising offsets.
class earlier_chunks {
public:
  explicit earlier_chunks(std::span<const chunk> chunks) : rest_(chunks) {}

  [[nodiscard]] const chunk* at(std::int64_t offset, std::int64_t file_size) {
    for (; !rest_.empty() && start_ < offset; rest_ = rest_.subspan(1))
      start_ += rest_.front().size;
    if (rest_.empty() || start_ != offset) return nullptr;
    // The end of a file is no boundary once the file has grown.
    return rest_.size() == 1 && start_ + rest_.front().size != file_size ? nullptr : rest_.data();
  }

private:
  std::span<const chunk> rest_;
  std::int64_t start_ = 0;
};

} // namespace

/// Buffers at most one chunk and the read-ahead.
class chunker::reader {
public:
  explicit reader(const file_source& file) : file_(file) {}

  [[nodiscard]] std::int64_t offset() const { return offset_; }

  /// The result is shorter only at the end of the file. It is valid until the next call.
  [[nodiscard]] std::string_view peek(std::size_t size) {
    const auto end = offset_ + std::ssize(buffer_);
    if (buffer_.size() < size && end < file_.size)
      buffer_ += file_.read(end, std::min(static_cast<std::int64_t>(size - buffer_.size()), file_.size - end));
    return std::string_view(buffer_).substr(0, size);
  }

  void skip(std::size_t size) {
    buffer_.erase(0, size);
    offset_ += static_cast<std::int64_t>(size);
  }

private:
  const file_source& file_;
  std::string buffer_;
  std::int64_t offset_ = 0;
};

chunker::chunker(std::uint64_t polynomial) {
  if (std::bit_width(polynomial) != polynomial_degree + 1)
    throw damaged_repository("the repository's config has an invalid chunker polynomial");
  for (std::uint64_t byte = 0; byte < overflow_.size(); ++byte)
    overflow_[byte] = (byte << polynomial_degree) ^ remainder_of(byte << polynomial_degree, polynomial);
  for (std::uint64_t byte = 0; byte < oldest_.size(); ++byte) {
    oldest_[byte] = byte;
    for (std::size_t age = 1; age < window_bytes; ++age)
      oldest_[byte] = append(oldest_[byte], 0);
  }
}

std::uint64_t chunker::append(std::uint64_t fingerprint, char byte) const {
  return ((fingerprint << 8) | static_cast<unsigned char>(byte)) ^
         overflow_[static_cast<std::uint8_t>(fingerprint >> (polynomial_degree - 8))];
}

std::size_t chunker::find_boundary(std::string_view data, std::size_t least) const {
  if (data.size() < least) return 0;
  std::uint64_t fingerprint = 0;
  for (const char byte : data.substr(least - window_bytes, window_bytes))
    fingerprint = append(fingerprint, byte);
  for (auto size = least;; ++size) {
    if ((fingerprint & boundary_mask) == 0) return size;
    if (size == data.size()) return 0;
    fingerprint = append(fingerprint ^ oldest_[static_cast<unsigned char>(data[size - window_bytes])], data[size]);
  }
}

std::string_view chunker::next_chunk(reader& input) const {
  for (auto searched = chunk_bytes_min;;) {
    const auto wanted = std::min(searched + read_ahead_bytes, chunk_bytes_max);
    const auto data = input.peek(wanted);
    if (const auto size = find_boundary(data, searched); size > 0) return data.substr(0, size);
    if (data.size() < wanted || wanted == chunk_bytes_max) return data;
    searched = wanted;
  }
}

void chunker::split(const file_source& file, std::span<const chunk> earlier, const visitor& visit) const {
  reader input(file);
  earlier_chunks known(earlier);
  std::string zeros;
  chunk hole;
  while (input.offset() < file.size) {
    const auto hole_bytes =
        static_cast<std::size_t>(std::min(file.hole_at(input.offset()), file.size - input.offset()));
    if (hole_bytes >= chunk_bytes_min) {
      // restic restores holes only if a file has a chunk of the minimum size. Larger ones keep the list short.
      const auto size = hole.size > 0 && hole_bytes >= chunk_bytes_max ? chunk_bytes_max : chunk_bytes_min;
      zeros.resize(size);
      if (hole.size != size) hole = {id_of(zeros), static_cast<std::uint32_t>(size)};
      visit(hole, zeros);
      input.skip(size);
      continue;
    }
    const auto* expected = known.at(input.offset(), file.size);
    auto data = expected ? input.peek(expected->size) : std::string_view();
    const bool is_unchanged = expected && id_of(data) == expected->id;
    if (!is_unchanged) data = next_chunk(input);
    if (data.empty()) return; // The file has shrunk.
    visit(is_unchanged ? *expected : chunk{id_of(data), static_cast<std::uint32_t>(data.size())}, data);
    input.skip(data.size());
  }
}

} // namespace troupe::storage::restic
