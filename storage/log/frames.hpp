#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The bytes of one file of a journal: a preamble, frames one after another, zeros behind the last. Integers are
/// little-endian of fixed size (docs/reference/formats/storage.md).
namespace troupe::storage::log {

/// Says whose the frames are: each begins with the salt, which is chance and not zero, so that nothing that was written
/// elsewhere, or comes out of a client's value, can pass for one.
struct preamble {
  std::uint32_t number = 0; ///< of the file, from 1
  std::uint32_t salt = 0;
  bool operator==(const preamble&) const = default;
};
inline constexpr std::size_t preamble_bytes = 16;
[[nodiscard]] std::string encode(const preamble& p);
/// Nothing = damaged, or of a format that this program does not know.
[[nodiscard]] std::optional<preamble> decode_preamble(std::string_view file);

/// A frame is whole or it never was: what is written together goes into one.
class frame_writer {
public:
  void begin();
  /// Where the next byte of the payload goes, counted from the start of the frame.
  [[nodiscard]] std::size_t place() const noexcept { return bytes_.size(); }
  [[nodiscard]] std::string& payload() noexcept { return bytes_; }
  /// `synced` = how much of the file is known to be durable. The view holds until `begin`.
  [[nodiscard]] std::string_view finish(std::uint32_t salt, std::uint32_t synced);

private:
  std::string bytes_;
};

struct frame {
  std::size_t payload_at = 0; ///< in the file
  std::string_view payload;
  std::uint32_t synced = 0;
};

/// What lies behind the last whole frame.
enum class tail {
  clean,   ///< zeros
  torn,    ///< a write that a crash cut; nobody was told that it happened
  damaged, ///< a later frame says that what can't be read here had been durable
};

/// The zeros at the end of the file may be missing.
class frame_reader {
public:
  frame_reader(std::string_view file, std::uint32_t salt) : file_(file), salt_(salt) {}
  [[nodiscard]] std::optional<frame> next();
  /// Where the frame ends that was read last.
  [[nodiscard]] std::size_t end() const noexcept { return at_; }
  /// To be asked when `next` has no more.
  [[nodiscard]] tail rest() const;

private:
  [[nodiscard]] std::optional<frame> at(std::size_t place) const;

  std::string_view file_;
  std::uint32_t salt_;
  std::size_t at_ = preamble_bytes;
};

} // namespace troupe::storage::log
