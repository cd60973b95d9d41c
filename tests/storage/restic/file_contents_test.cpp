#include "storage/restic/file_contents.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

struct restic_file_contents : testing::Test {
  engine::test::scratch directory;
  fixture::memory_backend files;
  fixture::backup_run run{files, directory.path(), 1 << 20};
  std::string data = fixture::random_bytes(2 << 20, 1);
  struct stat status = fixture::file_node("file", 7, data.size()).status;
};

TEST_F(restic_file_contents, trusts_only_the_same_inode_and_timestamps) {
  const auto chunks = run.contents.read(status, fixture::source_of(data), new_chunks::upload);
  EXPECT_EQ(run.contents.find_unchanged(status), chunks);
  auto changed = status, other = status;
  ++changed.st_ctim.tv_nsec;
  ++other.st_ino;
  EXPECT_FALSE(run.contents.find_unchanged(changed));
  EXPECT_FALSE(run.contents.find_unchanged(other));
  status.st_ctim = {};
  run.contents.read(status, fixture::source_of(data), new_chunks::upload);
  EXPECT_FALSE(run.contents.find_unchanged(status));
}

TEST_F(restic_file_contents, uploads_staged_chunks_only_on_request) {
  const auto chunks = run.contents.read(status, fixture::source_of(data), new_chunks::stage);
  EXPECT_EQ(run.destination.added_bytes(), 0);
  run.contents.upload_staged(chunks);
  EXPECT_EQ(run.destination.added_bytes(), std::ssize(data));
}

TEST_F(restic_file_contents, uploads_what_it_cannot_stage) {
  run.has_room = false;
  run.contents.read(status, fixture::source_of(data), new_chunks::stage);
  EXPECT_GT(run.destination.added_bytes(), 1 << 20);
}

TEST_F(restic_file_contents, measures_new_data_once_and_compressed) {
  EXPECT_NEAR(run.contents.measure(fixture::source_of(data)), data.size(), 1000);
  EXPECT_EQ(run.contents.measure(fixture::source_of(data)), 0);
  EXPECT_LT(run.contents.measure(fixture::source_of(std::string(1 << 20, 'x'))), 1000);
  EXPECT_TRUE(files.uploads.empty());
}

TEST_F(restic_file_contents, rejects_a_huge_file_before_reading_it) {
  const file_source huge{std::int64_t{1} << 50};
  EXPECT_THROW(run.contents.read(status, huge, new_chunks::upload), file_too_large);
  EXPECT_THROW(std::ignore = run.contents.measure(huge), file_too_large);
}

} // namespace
} // namespace troupe::storage::restic
