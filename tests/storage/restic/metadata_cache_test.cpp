#include "storage/restic/metadata_cache.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

struct restic_metadata_cache : testing::Test {
  restic_metadata_cache() { files.files[path] = "content"; }

  engine::test::scratch directory;
  fixture::memory_backend files;
  blob_id id = id_of("content");
  std::string path = "data/" + to_hex(id);
  bool has_room = true;
  metadata_cache cache{files, directory.path(), [this](auto) { return has_room; }};
};

TEST_F(restic_metadata_cache, downloads_a_file_again_only_if_its_copy_is_damaged) {
  EXPECT_EQ(cache.read_part(id, 0, 3), "con");
  EXPECT_EQ(cache.read_part(id, 3, 4), "tent");
  EXPECT_EQ(files.downloads.size(), 1U);
  std::ofstream(fmt::format("{}/data/{:.2}/{}", directory.path(), to_hex(id), to_hex(id))) << "CONTENT";
  EXPECT_EQ(cache.reload_part(id, 0, 3), "con");
  EXPECT_EQ(cache.read("data", id), "content");
  EXPECT_EQ(files.downloads.size(), 2U);
}

TEST_F(restic_metadata_cache, does_not_download_a_pack_for_each_tree_if_the_disk_is_full) {
  has_room = false;
  EXPECT_EQ(cache.read_part(id, 0, 3), "con");
  EXPECT_EQ(cache.read_part(id, 3, 4), std::nullopt);
  EXPECT_EQ(cache.read("data", id), "content");
}

TEST_F(restic_metadata_cache, rejects_a_file_that_does_not_match_its_id) {
  files.files[path] = "changed";
  EXPECT_THROW(std::ignore = cache.read("data", id), damaged_repository);
  EXPECT_THROW(std::ignore = cache.read("index", id), damaged_repository);
}

} // namespace
} // namespace troupe::storage::restic
