#include "actors/framework/base/time_zones.hpp"
#include "tests/storage/engine/scratch.hpp"
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

TEST(time_zones_test, values_of_tz_become_portable_names) {
  for (const auto* value : {"Asia/Tokyo", ":Asia/Tokyo", "posix/Asia/Tokyo"}) {
    EXPECT_EQ(resolve_time_zone(value).value_or("error"), "Asia/Tokyo") << value;
  }
  for (const auto* value : {"", "UTC", "Etc/UTC"}) {
    EXPECT_EQ(resolve_time_zone(value).value_or("error"), "UTC") << value;
  }
  EXPECT_FALSE(resolve_time_zone("JST-9").has_value());
}

TEST(time_zones_test, a_zone_file_can_be_a_link_or_a_copy) {
  const troupe::storage::engine::test::scratch files;
  const auto zone = time_zone_directory() + "Asia/Tokyo";
  std::filesystem::create_symlink(zone, files.file("link"));
  std::filesystem::copy_file(zone, files.file("copy"));
  std::ofstream(files.file("damaged")) << "TZif";
  EXPECT_EQ(resolve_time_zone(files.file("link")).value_or("error"), "Asia/Tokyo");
  EXPECT_EQ(resolve_time_zone(files.file("copy")).value_or("error"), "Asia/Tokyo");
  EXPECT_EQ(resolve_time_zone(files.file("missing")).value_or("error"), "UTC");
  EXPECT_FALSE(resolve_time_zone(files.file("damaged")).has_value());
}

} // namespace
} // namespace troupe::actors
