#pragma once
#include "actors/runtime/images/byte_blocks.hpp"
#include <memory>

namespace troupe::actors::runtime {

/// Waits until no other stream of the process has a large decoder, which takes 128 MiB for `zstd --long`. The turn ends
/// when the result is destroyed. The wait ends with the error of `check`, which is called ten times per second.
[[nodiscard]] error_or<std::shared_ptr<void>> wait_for_large_decoder(const std::function<error_or<>()>& check);

/// Returns whether a stream that begins with these bytes has a zstd frame, which may be a skippable one.
[[nodiscard]] bool starts_with_zstd(std::string_view first);

/// Decompresses any number of frames. A window above the 8 MiB of the usual levels needs `wait_for_large_decoder`.
[[nodiscard]] block_source zstd_blocks(block_source packed, std::function<error_or<>()> check);

} // namespace troupe::actors::runtime
