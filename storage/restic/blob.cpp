#include "storage/restic/blob.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <zstd.h>

namespace troupe::storage::restic {

blob_id id_of(std::string_view bytes) { return id_from_digest(text::sha256(bytes)); }

blob_id id_from_digest(std::string_view digest) {
  blob_id id{};
  if (digest.size() != id.size()) throw std::runtime_error("a digest has the wrong size");
  std::ranges::copy(digest, id.begin());
  return id;
}

blob_id id_from_hex(std::string_view hex) {
  blob_id id{};
  if (hex.size() != 2 * id.size() || !std::ranges::all_of(hex, text::is_hex))
    throw damaged_repository("the repository has a malformed ID");
  for (std::size_t i = 0; i < id.size(); ++i)
    id[i] = static_cast<char>((text::hex_value(hex[2 * i]) << 4) | text::hex_value(hex[(2 * i) + 1]));
  return id;
}

std::string to_hex(const blob_id& id) { return text::to_hex(bytes_of(id)); }

std::string compress(std::string_view plaintext) {
  // Creating a context costs more than compressing a small file. Each backup has its own thread.
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (!context) throw std::bad_alloc();
  std::string frame(ZSTD_compressBound(plaintext.size()), '\0');
  const auto size = ZSTD_compressCCtx(context.get(), frame.data(), frame.size(), plaintext.data(), plaintext.size(),
                                      ZSTD_CLEVEL_DEFAULT);
  if (ZSTD_isError(size) != 0) throw std::runtime_error(fmt::format("compress: {}", ZSTD_getErrorName(size)));
  frame.resize(size);
  return frame;
}

void decompress(std::string_view frames, const piece_visitor& visit) {
  const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  if (!context) throw std::bad_alloc();
  std::string piece(std::size_t{32} << 10, '\0');
  ZSTD_inBuffer input{frames.data(), frames.size(), 0};
  for (;;) {
    ZSTD_outBuffer output{piece.data(), piece.size(), 0};
    const auto missing = ZSTD_decompressStream(context.get(), &output, &input);
    if (ZSTD_isError(missing) != 0) throw damaged_repository(fmt::format("decompress: {}", ZSTD_getErrorName(missing)));
    visit({piece.data(), output.pos});
    if (input.pos < input.size) continue;
    if (missing == 0) return;
    if (output.pos < output.size) throw damaged_repository("decompress: the data is truncated");
  }
}

} // namespace troupe::storage::restic
