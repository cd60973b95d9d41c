#include "actors/manifests/source.hpp"
#include "actors/manifests/transfer.hpp"
#include "tests/storage/engine/scratch.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::manifests {
namespace {

TEST(manifest_export, follows_one_link_and_lists_skipped_entries) {
  const storage::engine::test::scratch scratch;
  const std::filesystem::path root(scratch.path());
  const auto path = (root / "manifests").string();
  const manifest_contents own{{"a.yaml.skip", ""}, {"README", ""}}, linked{{"b.yaml", "1"}};
  ASSERT_TRUE(import_manifests(path, own).has_value());
  ASSERT_TRUE(import_manifests((root / "other").string(), linked).has_value());
  std::filesystem::create_directory_symlink("../other", root / "manifests/link");
  std::filesystem::create_directory_symlink(".", root / "other/cycle");
  const manifest_contents expected{{"a.yaml.skip", ""}, {"link/b.yaml", "1"}};
  EXPECT_EQ(export_manifests(path).value(), expected);
  EXPECT_EQ(manifest_directory(path)->skipped().size(), 2U);
}

TEST(manifest_import, adds_files_but_replaces_none) {
  const storage::engine::test::scratch scratch;
  const auto path = (std::filesystem::path(scratch.path()) / "manifests").string();
  const manifest_contents files{{"b.yaml", "1"}, {"sub/c.json", "2"}};
  EXPECT_TRUE(import_manifests(path, files).has_value());
  EXPECT_TRUE(import_manifests(path, files).has_value());
  for (const auto* name : {"b.yaml", "../outside.yaml"}) {
    const manifest_contents rejected{{"a.yaml", "3"}, {name, "4"}};
    EXPECT_FALSE(import_manifests(path, rejected).has_value()) << name;
  }
  EXPECT_EQ(export_manifests(path).value(), files);
}

} // namespace
} // namespace troupe::actors::manifests
