#pragma once
#include "actors/framework/watch/interface.hpp"
#include <optional>

// A cache periodically sends its informers the checksum that their objects must have after all earlier batches. The
// checksum travels as the revision of a batch with a marked watch ID. Other subscribers and the informers of older
// releases ignore that ID. The batch costs no credit.
namespace troupe::actors::watch_cache {

inline constexpr std::uint64_t checksum_mark = std::uint64_t{1} << 63;

[[nodiscard]] inline event_batch checksum_batch(std::uint64_t watch, std::uint64_t checksum) {
  return {watch | checksum_mark, static_cast<std::int64_t>(checksum), {}};
}

[[nodiscard]] inline std::optional<std::uint64_t> checksum_in(const event_batch& batch, std::uint64_t watch) {
  if (batch.id != (watch | checksum_mark)) return std::nullopt;
  return static_cast<std::uint64_t>(batch.revision);
}

} // namespace troupe::actors::watch_cache
