#include "actors/runtime/images/zstd_blocks.hpp"
#include <gtest/gtest.h>
#include <zstd.h>

namespace troupe::actors::runtime {
namespace {

/// The frame does not state its size, so a decoder needs the whole window.
std::string zstd_frame(const std::string& plain, int window_log) {
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_windowLog, window_log);
  std::string packed(ZSTD_compressBound(plain.size()), '\0');
  ZSTD_inBuffer in{plain.data(), plain.size(), 0};
  ZSTD_outBuffer out{packed.data(), packed.size(), 0};
  ZSTD_compressStream2(context.get(), &out, &in, ZSTD_e_continue);
  EXPECT_EQ(ZSTD_compressStream2(context.get(), &out, &in, ZSTD_e_end), 0U);
  return packed.substr(0, out.pos);
}

/// Returns the error's message after a failure. A wait is canceled at once.
std::string decoded_zstd(std::string_view packed, std::size_t block_bytes) {
  const auto next = zstd_blocks(
      [&]() -> error_or<std::string_view> {
        const auto block = packed.substr(0, block_bytes);
        packed.remove_prefix(block.size());
        return block;
      },
      []() -> error_or<> { return failure("canceled"); });
  for (std::string out;;) {
    const auto block = next();
    if (!block) return block.error().message();
    if (block->empty()) return out;
    out += *block;
  }
}

TEST(zstd_blocks, decodes_several_frames_in_blocks_of_any_size) {
  const std::string first(std::size_t{1} << 20, 'a'), skippable("\x50\x2a\x4d\x18\x01\0\0\0x", 9);
  const auto packed = skippable + zstd_frame(first, 23) + zstd_frame("b", 20) + skippable;
  EXPECT_TRUE(starts_with_zstd(packed));
  for (const std::size_t block_bytes : {1, 7, 4096})
    EXPECT_TRUE(decoded_zstd(packed, block_bytes) == first + "b") << block_bytes;
  EXPECT_EQ(decoded_zstd(packed.substr(0, 20), 7), "the zstd data is truncated");
}

TEST(zstd_blocks, only_a_large_window_waits_for_another_one) {
  const auto usual = zstd_frame("a", 23), large = usual + zstd_frame("b", 25);
  auto other = wait_for_large_decoder({});
  EXPECT_EQ(decoded_zstd(usual, 4096), "a");
  EXPECT_EQ(decoded_zstd(large, 4096), "canceled");
  other->reset();
  EXPECT_EQ(decoded_zstd(large, 4096), "ab");
}

} // namespace
} // namespace troupe::actors::runtime
