#pragma once
#include "storage/engine/engine.hpp"
#include "storage/engine/error.hpp"
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace troupe::storage::snapshot {

// Pieces of a snapshot, as they go into a backup file (one after another) or over a wire
// (docs/reference/formats/storage.md).

enum class chunk_kind : std::uint8_t {
  begin = 1, ///< first: the description given by the exporter, and the names of the families
  data = 2,  ///< records, in the order of family and key
  end = 3,   ///< last: number of records and checksum of all of them
};

struct chunk {
  chunk_kind kind = chunk_kind::data;
  std::uint32_t number = 0; ///< counted from 0
  std::string_view payload; ///< into the bytes that were parsed
};

inline constexpr std::size_t chunk_header_bytes = 18;
inline constexpr std::size_t chunk_bytes_max = 64 << 20;

/// Header, checksum and payload.
[[nodiscard]] std::string frame(chunk_kind kind, std::uint32_t number, std::string_view payload);
/// How long the chunk is that starts with these `chunk_header_bytes`, for those who read a file piece by piece. The
/// checksum is not looked at yet. Errors: `damaged`, `newer_format`.
[[nodiscard]] engine::result<std::size_t> chunk_size(std::string_view header);
/// The chunk at the start of `bytes`, and how many bytes it takes. Errors: `damaged`, `newer_format`, and `missing`
/// if the bytes end before the chunk does.
struct parsed_chunk {
  chunk value;
  std::size_t size = 0;
};
[[nodiscard]] engine::result<parsed_chunk> parse(std::string_view bytes);

// Fields of payloads: little-endian integers of fixed size, text with a 32-bit length in front.

inline engine::failure fail(engine::errc code, const std::string& detail) {
  return engine::failure(engine::error{code, "snapshot: " + detail});
}

template <class T> void append_number(std::string& out, T x) {
  out.append(reinterpret_cast<const char*>(&x), sizeof x);
}
inline void append_text(std::string& out, std::string_view x) {
  append_number(out, static_cast<std::uint32_t>(x.size()));
  out.append(x);
}

/// Takes a field off the front; false if it is not all there.
template <class T> [[nodiscard]] bool take_number(std::string_view& in, T& x) {
  if (in.size() < sizeof x) return false;
  std::memcpy(&x, in.data(), sizeof x);
  in.remove_prefix(sizeof x);
  return true;
}
[[nodiscard]] inline bool take_text(std::string_view& in, std::string_view& x) {
  std::uint32_t size;
  if (!take_number(in, size) || size > in.size()) return false;
  x = in.substr(0, size);
  in.remove_prefix(size);
  return true;
}

/// Turns a consistent view into chunks, one at a call, so that it can be done beside other work and at any pace.
/// May run on another thread than the engine's writer.
class exporter {
public:
  /// `description` comes back at import; the store puts the Raft snapshot mark there.
  exporter(std::shared_ptr<const engine::view> source, std::vector<engine::family_options> families,
           std::string description, std::size_t chunk_bytes = 1 << 20);
  /// The next chunk; nothing after the last.
  [[nodiscard]] engine::result<std::optional<std::string>> next();

private:
  [[nodiscard]] std::string begin() const;
  [[nodiscard]] std::string end() const;

  std::shared_ptr<const engine::view> source_;
  std::vector<engine::family_options> families_;
  std::string description_;
  std::size_t chunk_bytes_;
  std::uint32_t number_ = 0;
  engine::family at_ = 0;
  std::unique_ptr<engine::cursor> cursor_; ///< in family at_
  std::uint64_t records_ = 0;
  std::uint32_t checksum_ = 0; ///< of all data payloads
  bool done_ = false;
};

/// Fills an empty engine from chunks. Nothing counts before `finished`: a crash or error before leaves an engine that
/// must be thrown away.
class importer {
public:
  /// `target` must be empty, be opened with `families`, and outlive the importer.
  importer(engine::engine& target, std::vector<engine::family_options> families)
      : target_(target), families_(std::move(families)) {}
  /// The next chunk, in order. Errors: `damaged` (wrong order or checksum, or more or fewer records than announced),
  /// `foreign` (a snapshot of something else), and those of the engine. After an error nothing more is accepted.
  [[nodiscard]] engine::result<void> accept(const chunk& c);
  /// All chunks were accepted, and everything is on disk.
  [[nodiscard]] bool finished() const noexcept { return phase_ == phase::finished; }
  /// What the exporter was given; known after the first chunk.
  [[nodiscard]] const std::string& description() const noexcept { return description_; }

private:
  enum class phase : std::uint8_t { begin, data, finished, failed };
  [[nodiscard]] engine::result<void> begin(std::string_view payload);
  [[nodiscard]] engine::result<void> data(std::string_view payload);
  [[nodiscard]] engine::result<void> end(std::string_view payload);

  engine::engine& target_;
  std::vector<engine::family_options> families_;
  phase phase_ = phase::begin;
  std::uint32_t number_ = 0;
  std::string description_;
  std::uint64_t records_ = 0;
  std::uint32_t checksum_ = 0;
};

} // namespace troupe::storage::snapshot
