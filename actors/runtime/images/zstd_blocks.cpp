#include "actors/runtime/images/zstd_blocks.hpp"
#include <chrono>
#include <semaphore>
#include <zstd.h>

namespace troupe::actors::runtime {

namespace {

class zstd_stream {
public:
  zstd_stream(block_source packed, std::function<error_or<>()> check)
      : packed_(std::move(packed)), check_(std::move(check)) {}

  error_or<std::string_view> next() {
    ZSTD_outBuffer out{buffer_.data(), buffer_.size(), 0};
    while (out.pos == 0) {
      if (in_.pos == in_.size && !has_more_output_) {
        auto block = packed_();
        if (!block) return block;
        if (block->empty()) return is_in_frame_ ? failure("the zstd data is truncated") : block;
        in_ = {block->data(), block->size(), 0};
      }
      const auto hint = ZSTD_decompressStream(context_.get(), &out, &in_);
      if (ZSTD_isError(hint) != 0) return failure(std::string("invalid zstd data: ") + ZSTD_getErrorName(hint));
      is_in_frame_ = hint != 0;
      has_more_output_ = is_in_frame_ && out.pos == out.size;
      // The window has been allocated, but its pages are used only as the output grows.
      constexpr std::size_t usual_decoder_bytes = std::size_t{10} << 20;
      if (!turn_ && ZSTD_sizeof_DCtx(context_.get()) > usual_decoder_bytes) {
        auto turn = wait_for_large_decoder(check_);
        if (!turn) return tl::unexpected(turn.error());
        turn_ = std::move(*turn);
      }
    }
    return std::string_view(buffer_.data(), out.pos);
  }

private:
  block_source packed_;
  std::function<error_or<>()> check_;
  std::shared_ptr<void> turn_; ///< Ends after the context has freed its window.
  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context_{ZSTD_createDCtx(), ZSTD_freeDCtx};
  std::string buffer_ = std::string(ZSTD_DStreamOutSize(), '\0');
  ZSTD_inBuffer in_{};
  bool is_in_frame_ = false, has_more_output_ = false;
};

} // namespace

error_or<std::shared_ptr<void>> wait_for_large_decoder(const std::function<error_or<>()>& check) {
  static std::binary_semaphore turn(1);
  while (!turn.try_acquire_for(std::chrono::milliseconds(100)))
    if (auto wanted = check(); !wanted) return tl::unexpected(wanted.error());
  return std::shared_ptr<void>(&turn, [](std::binary_semaphore* held) { held->release(); });
}

bool starts_with_zstd(std::string_view first) {
  return first.starts_with("\x28\xb5\x2f\xfd") ||
         (first.size() >= 4 && (first[0] & 0xf0) == 0x50 && first.substr(1, 3) == "\x2a\x4d\x18");
}

block_source zstd_blocks(block_source packed, std::function<error_or<>()> check) {
  return [stream = std::make_shared<zstd_stream>(std::move(packed), std::move(check))] { return stream->next(); };
}

} // namespace troupe::actors::runtime
