#include "actors/cluster/manifests/transfer.hpp"
#include "tests/storage/engine/scratch.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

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
} // namespace troupe::actors::cluster
