#pragma once
#include "policies/text/digest.hpp"
#include "storage/backup/reader.hpp"
#include "storage/backup/records.hpp"
#include "storage/engine/engine.hpp"
#include <functional>
#include <optional>

namespace troupe::storage::backup {

/// Makes the bytes of a backup piece by piece: the header is there at once, then of each shard, by id, the shard, its
/// leases, and its keys in byte order, then `end`. Holds only what `take` has not fetched yet and one open chunk.
class writer {
public:
  explicit writer(const header& h, std::size_t chunk_bytes = 256 << 10);

  void add(const shard& s);
  void add(const lease& l);
  void add(const mvcc::key_value& kv);
  void end();

  /// What has become ready since the last call.
  [[nodiscard]] std::string take();
  [[nodiscard]] std::size_t pending_bytes() const noexcept { return ready_.size(); }

private:
  void close_chunk();
  void emit(std::string_view bytes);

  std::size_t chunk_bytes_;
  text::sha256_hasher digest_;
  std::string ready_, chunk_;
  std::uint32_t number_ = 0; ///< of the next chunk
  std::uint64_t leases_ = 0, keys_ = 0, size_ = 0;
  std::uint32_t checksum_ = 0; ///< of all data payloads
};

/// All of a shard at one revision, which stays as it is while others write.
struct source {
  shard which;
  std::shared_ptr<const engine::view> state;
};

[[nodiscard]] result<std::vector<lease>> read_leases(const source& from);
/// Passes keys to `take`, in order, until it returns false. `position` is empty at first, and is set for the next call.
/// Returns true if the shard has no more keys.
[[nodiscard]] result<bool> read_keys(const source& from, std::string& position,
                                     const std::function<bool(mvcc::key_value)>& take);

/// Makes a backup of one shard or of several, a piece at a call, so that it can be done beside other work and at any
/// pace. Between two calls it holds no files and one open chunk. May run on another thread than the engines' writers.
class exporter {
public:
  /// `shards` go by id.
  exporter(const header& h, std::vector<source> shards, std::size_t piece_bytes = 256 << 10);
  /// The next piece, of about `piece_bytes` unless one value is larger; nothing after the last.
  [[nodiscard]] result<std::optional<std::string>> next();

private:
  std::size_t piece_bytes_;
  std::vector<source> shards_;
  writer out_;
  std::size_t at_ = 0;  ///< in shards_
  std::string next_;    ///< where the keys that follow begin on disk
  bool begun_ = false;  ///< the shard at `at_`
  bool ended_ = false;
};

} // namespace troupe::storage::backup
