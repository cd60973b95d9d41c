#include "storage/restic/blob.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

TEST(restic_blob, decompresses_several_frames_and_rejects_a_truncated_one) {
  const auto first = fixture::random_bytes(100'000, 1);
  const std::string second(1 << 20, 'x');
  const auto frames = compress(first) + compress(second);
  std::string plaintext;
  decompress(frames, [&](std::string_view piece) { plaintext += piece; });
  EXPECT_TRUE(plaintext == first + second);
  EXPECT_THROW(decompress(frames.substr(0, frames.size() - 1), [](auto) {}), damaged_repository);
  EXPECT_THROW(decompress("not zstd", [](auto) {}), damaged_repository);
}

TEST(restic_blob, parses_only_whole_ids) {
  EXPECT_EQ(id_from_hex(to_hex(id_of("a"))), id_of("a"));
  EXPECT_THROW(std::ignore = id_from_hex("ab"), damaged_repository);
  EXPECT_THROW(std::ignore = id_from_hex(std::string(64, '/')), damaged_repository);
}

} // namespace
} // namespace troupe::storage::restic
