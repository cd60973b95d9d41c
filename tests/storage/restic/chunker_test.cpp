#include "policies/text/digest.hpp"
#include "storage/restic/chunker.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

std::vector<chunk> chunks_of(const file_source& file, std::span<const chunk> earlier = {}) {
  std::vector<chunk> chunks;
  chunker(fixture::polynomial).split(file, earlier, [&](const chunk& next, std::string_view data) {
    EXPECT_EQ(next.size, data.size());
    chunks.push_back(next);
  });
  return chunks;
}

TEST(restic_chunker, finds_the_boundaries_of_restic_backup) {
  std::string data;
  for (int i = 0; i < 200'000; ++i)
    data += text::sha256(std::to_string(i));
  data.append(1'200'000, '\0').append(9'000'000, 'x');
  std::vector<std::uint32_t> sizes;
  for (const auto& each : chunks_of(fixture::source_of(data)))
    sizes.push_back(each.size);
  EXPECT_EQ(sizes, (std::vector<std::uint32_t>{876664, 796648, 1193357, 1231496, 890367, 535276, 876256, 524288, 524288,
                                               8388608, 762752}));
}

TEST(restic_chunker, gives_the_same_result_with_the_chunks_of_an_earlier_version) {
  auto data = fixture::random_bytes(6 << 20, 1);
  auto earlier = chunks_of(fixture::source_of(data));
  const std::vector<std::function<void()>> edits{
      [&] { data[2 << 20] ^= 1; },   [&] { data.insert(1 << 20, "inserted"); }, [&] { data += "appended"; },
      [&] { data.resize(3 << 20); }, [&] { data[earlier[0].size - 1] ^= 1; },   [] {}};
  for (const auto& edit : edits) {
    edit();
    const auto expected = chunks_of(fixture::source_of(data));
    EXPECT_EQ(chunks_of(fixture::source_of(data), earlier), expected);
    earlier = expected;
  }
}

TEST(restic_chunker, does_not_read_holes) {
  constexpr std::int64_t hole = std::int64_t{1} << 36;
  const file_source file{hole + 3, [](auto offset, auto) { return offset == hole ? "end" : ""; },
                         [](auto offset) { return std::max<std::int64_t>(hole - offset, 0); }};
  const auto chunks = chunks_of(file);
  EXPECT_EQ(chunks.front().id, id_of(std::string(chunker::chunk_bytes_min, '\0')));
  EXPECT_EQ(chunks.back(), (chunk{id_of("end"), 3}));
  EXPECT_LT(chunks.size(), 10'000U);
}

TEST(restic_chunker, stops_where_a_file_has_been_truncated) {
  auto file = fixture::source_of("short");
  file.size = 1 << 20;
  EXPECT_EQ(chunks_of(file), (std::vector{chunk{id_of("short"), 5}}));
}

} // namespace
} // namespace troupe::storage::restic
