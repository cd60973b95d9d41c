#include "storage/restic/repository.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

struct restic_repository : testing::Test {
  void save(const blob& tree, std::int64_t time, std::string_view tag) {
    fixture::backup_run run(files, directory.path());
    run.destination.add(fixture::blob_of(blob_type::data, "data"));
    run.destination.add(tree);
    run.destination.add_snapshot(tree.id, {time, 0}, tag);
  }

  engine::test::scratch directory;
  fixture::memory_backend files;
  blob first = fixture::blob_of(blob_type::tree, R"({"nodes":[{"name":"a"}]})");
  blob second = fixture::blob_of(blob_type::tree, R"({"nodes":[]})");
};

TEST_F(restic_repository, writes_packs_before_their_index_and_the_snapshot_last) {
  save(first, 1, "tag");
  EXPECT_EQ(std::exchange(files.uploads, {}), (std::vector<std::string>{"data", "data", "index", "snapshots"}));
  save(first, 2, "tag");
  EXPECT_EQ(files.uploads, std::vector<std::string>{"snapshots"});
}

TEST_F(restic_repository, finds_the_newest_snapshot_with_a_tag) {
  save(first, 2, "tag");
  save(second, 1, "tag");
  save(second, 3, "other");
  fixture::backup_run run(files, directory.path());
  EXPECT_EQ(run.destination.newest_tree("none"), std::nullopt);
  EXPECT_EQ(run.destination.newest_tree("tag"), first.id);
  std::string name;
  json_list_reader reader(100, [&](const api::json::object& each) { name = api::string_at(each, {"name"}); });
  EXPECT_TRUE(run.destination.read_tree(first.id, reader));
  EXPECT_EQ(name, "a");
}

TEST_F(restic_repository, uploads_trees_again_after_it_has_forgotten_them) {
  save(first, 1, "tag");
  fixture::backup_run run(files, directory.path());
  run.destination.forget_trees();
  EXPECT_FALSE(run.destination.find(blob_type::tree, first.id));
  EXPECT_EQ(run.destination.find(blob_type::data, id_of("data")), 4U);
}

TEST_F(restic_repository, separates_damage_from_a_newer_format) {
  files.files["config"].back() ^= 1;
  EXPECT_THROW(fixture::backup_run(files, directory.path()), damaged_repository);
  fixture::memory_backend newer(3);
  try {
    const fixture::backup_run run(newer, directory.path());
    ADD_FAILURE() << "version 3 was accepted";
  } catch (const std::runtime_error& error) {
    EXPECT_STREQ(error.what(), "the repository has version 3 of restic's format; upgrade Troupe");
  }
}

} // namespace
} // namespace troupe::storage::restic
