#pragma once
#include <array>
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>

/// Adds snapshots to a repository in restic's documented format. docs/internals/decisions.md#backups explains why
/// `restic backup` cannot do that. All calls block, and throw a `std::runtime_error` on failure.
namespace troupe::storage::restic {

/// The repository has a file that is missing, malformed or not authentic.
class damaged_repository : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// The SHA-256 digest of a blob's plaintext, or of a file of the repository.
using blob_id = std::array<char, 32>;

[[nodiscard]] blob_id id_of(std::string_view bytes);
/// `digest` has 32 bytes.
[[nodiscard]] blob_id id_from_digest(std::string_view digest);
[[nodiscard]] blob_id id_from_hex(std::string_view hex);
[[nodiscard]] std::string to_hex(const blob_id& id);
[[nodiscard]] inline std::string_view bytes_of(const blob_id& id) { return {id.data(), id.size()}; }

/// A pack's header stores these values.
enum class blob_type : std::uint8_t { data = 0, tree = 1 };

struct blob {
  blob_type type{};
  blob_id id{};
  std::size_t size{};       ///< Of the plaintext
  std::string compressed{}; ///< One or more zstd frames
};

/// A part of a file, which is stored as one data blob.
struct chunk {
  blob_id id{};
  std::uint32_t size{};

  bool operator==(const chunk&) const = default;
};

/// Returns whether the caller may write so many more bytes to the local disk.
using space_check = std::function<bool(std::int64_t bytes)>;
using piece_visitor = std::function<void(std::string_view)>;

/// Returns one zstd frame.
[[nodiscard]] std::string compress(std::string_view plaintext);
/// Passes the plaintext in pieces of a bounded size.
void decompress(std::string_view frames, const piece_visitor& visit);

} // namespace troupe::storage::restic
