#include "storage/restic/snapshot_draft.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

TEST(restic_snapshot_draft, becomes_a_snapshot_from_which_the_next_backup_learns) {
  const engine::test::scratch directory;
  fixture::memory_backend files;
  constexpr ino_t file_count = 3000; // They need several pages and frames.
  const auto small = [](ino_t inode) { return fixture::file_node(fmt::format("{:05}", inode), inode, 1); };
  const auto cloned = fixture::file_node("clone", file_count, 6);
  auto lost = fixture::file_node("lost", file_count + 1, 4);
  lost.content = {{id_of("lost"), 4}};
  {
    fixture::backup_run run(files, directory.path());
    snapshot_draft draft(run.table.section("d"));
    const auto content = run.contents.read(small(0).status, fixture::source_of("x"), new_chunks::stage);
    draft.enter();
    for (ino_t inode = 0; inode < file_count; ++inode) {
      auto file = small(inode);
      file.content = content;
      draft.add(file);
    }
    draft.add_clone(cloned, fixture::source_of("cloned"));
    draft.add(lost);
    node top{"data"};
    top.status.st_mode = S_IFDIR;
    draft.leave(top);
    EXPECT_EQ(run.destination.added_bytes(), 0);
    const auto uploaded = draft.upload(run.destination, run.contents, [] {});
    EXPECT_EQ(uploaded.file_bytes, file_count + 6 + 4);
    run.destination.add_snapshot(uploaded.root, {}, "tag");
  }
  fixture::backup_run next(files, directory.path());
  next.contents.load(next.destination.newest_tree("tag").value(), [] {});
  EXPECT_EQ(next.contents.find_unchanged(small(file_count - 1).status), (std::vector{chunk{id_of("x"), 1}}));
  EXPECT_EQ(next.contents.find_unchanged(cloned.status), (std::vector{chunk{id_of("cloned"), 6}}));
  EXPECT_FALSE(next.contents.find_unchanged(lost.status));
}

} // namespace
} // namespace troupe::storage::restic
