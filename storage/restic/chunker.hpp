#pragma once
#include "storage/restic/blob.hpp"
#include <span>
#include <vector>

namespace troupe::storage::restic {

/// A file that may change while it is read.
struct file_source {
  std::int64_t size{};
  /// Returns less than `size` bytes only at the end of the file.
  std::function<std::string(std::int64_t offset, std::int64_t size)> read{};
  /// Returns the length of the hole at an offset, which is 0 if there is data.
  std::function<std::int64_t(std::int64_t offset)> hole_at{};
};

/// Splits files where a Rabin fingerprint of their content matches. It finds the same boundaries as restic, so the two
/// share their blobs.
class chunker {
public:
  using visitor = std::function<void(const chunk&, std::string_view data)>;
  static constexpr std::size_t chunk_bytes_min = std::size_t{512} << 10, chunk_bytes_max = std::size_t{8} << 20;

  /// `polynomial` is in the repository's config.
  explicit chunker(std::uint64_t polynomial);

  /// Holes are not read. `earlier` has the chunks of an earlier version, if there is one. Checking them is faster than
  /// the search for boundaries, and has the same result.
  void split(const file_source& file, std::span<const chunk> earlier, const visitor& visit) const;

private:
  class reader;
  /// Returns the size of the first chunk of `data` if that is at least `least`, and otherwise 0.
  [[nodiscard]] std::size_t find_boundary(std::string_view data, std::size_t least) const;
  [[nodiscard]] std::string_view next_chunk(reader& input) const;
  [[nodiscard]] std::uint64_t append(std::uint64_t fingerprint, char byte) const;

  /// What a byte adds to a fingerprint when it overflows the polynomial's degree, and when it is the window's oldest.
  std::array<std::uint64_t, 256> overflow_{}, oldest_{};
};

} // namespace troupe::storage::restic
