#include "actors/store/repair/replica_storage.hpp"
#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>

namespace troupe::actors::store {
namespace {

namespace fs = std::filesystem;

struct replica_storage_test : testing::Test {
  replica_storage_test() {
    std::string name = (fs::temp_directory_path() / "troupe-replica-XXXXXX").string();
    root = ::mkdtemp(name.data());
    path = root / "store";
    create();
  }
  ~replica_storage_test() override {
    disk.reset();
    fs::remove_all(root);
  }

  /// Closing the state writes a table.
  void create() {
    disk = replica_directories(path)(0);
    fs::remove_all(path);
    EXPECT_TRUE(disk->open({.begin_revision = 5}, true));
    EXPECT_TRUE(disk->close());
    EXPECT_TRUE(disk->open({}, false));
  }
  std::shared_ptr<shard_files> files() const { return disk->open({}, false).value(); }

  /// Damages each kind of file in a replica of its own.
  void for_each_file(const std::function<void(const storage::engine::live_file&)>& damage) {
    for (const std::string kind : {".journal", ".sst", "MANIFEST", "CURRENT", "FORMAT"}) {
      create();
      ASSERT_TRUE(disk->check() && disk->scrub());
      ASSERT_EQ(files()->damage(), "");
      const auto all = files()->live_files().value();
      const auto file = std::ranges::find_if(all, [&](const auto& f) { return f.path.find(kind) != f.path.npos; });
      ASSERT_NE(file, all.end()) << kind;
      damage(*file);
      EXPECT_THAT(files()->damage(), testing::HasSubstr(kind));
    }
  }

  fs::path root, path;
  std::shared_ptr<replica_storage> disk;
};

TEST_F(replica_storage_test, a_check_finds_deleted_and_truncated_files) {
  for_each_file([&](const auto& file) {
    fs::remove(file.path);
    EXPECT_TRUE(disk->check());
  });
  for_each_file([&](const auto& file) {
    fs::resize_file(file.path, file.bytes / 2);
    EXPECT_TRUE(disk->check());
  });
}

TEST_F(replica_storage_test, files_that_return_are_not_damaged) {
  for (const auto& part : {path, path / "journal", path / "state"}) {
    fs::rename(part, root / "moved");
    EXPECT_TRUE(disk->check());
    EXPECT_THAT(files()->damage(), testing::HasSubstr("is missing"));
    fs::rename(root / "moved", part);
    EXPECT_TRUE(disk->check());
    EXPECT_EQ(files()->damage(), "");
  }
}

TEST_F(replica_storage_test, a_scrub_finds_a_changed_byte) {
  for_each_file([&](const auto& file) {
    std::fstream(file.path).seekp(8).put('\xa5');
    EXPECT_TRUE(disk->scrub());
  });
}

TEST_F(replica_storage_test, a_write_does_not_hide_a_truncation) {
  fs::resize_file(path / "journal/00000001.journal", 20);
  const storage::log::record record{.hard = files()->log->hard(), .must_sync = true};
  ASSERT_TRUE(files()->log->write({&record, 1}));
  EXPECT_TRUE(disk->check());
  EXPECT_THAT(files()->damage(), testing::HasSubstr("is truncated"));
}

TEST_F(replica_storage_test, a_copy_that_replaces_the_open_files_does_not_open) {
  fs::rename(path, root / "moved");
  fs::copy(root / "moved", path, fs::copy_options::recursive);
  EXPECT_TRUE(disk->check());
  EXPECT_THAT(files()->damage(), testing::HasSubstr("was replaced"));
  ASSERT_TRUE(disk->close());
  EXPECT_FALSE(disk->open({}, false));
}

TEST_F(replica_storage_test, repairs_keep_the_first_and_the_last_two_copies) {
  auto user = files();
  EXPECT_FALSE(disk->close());
  user.reset();
  for (std::uint64_t life = 1; life <= 4; ++life) {
    ASSERT_TRUE(disk->close());
    ASSERT_TRUE(disk->replace({}, {policies::cluster::member_id(1, life), 9}));
  }
  for (const std::string copy : {"1", "2", "3", "4"})
    EXPECT_EQ(fs::exists(path / "damaged" / copy / "journal"), copy != "2");
  ASSERT_TRUE(disk->close());
  EXPECT_EQ(files()->identity.member, policies::cluster::member_id(1, 4));
  EXPECT_TRUE(files()->log->snapshot().members.voters.empty());
}

TEST_F(replica_storage_test, a_lost_replica_is_not_created_again) {
  const auto second = replica_directories(path)(1);
  EXPECT_EQ(second->open({}, false).value(), nullptr);
  ASSERT_TRUE(second->open({}, true));
  ASSERT_TRUE(second->close());
  fs::remove_all(root / "store-1");
  EXPECT_FALSE(second->open({}, true));
  EXPECT_FALSE(fs::exists(root / "store-1"));
}

} // namespace
} // namespace troupe::actors::store
