#include "actors/kubelet/csi/mounts.hpp"
#include <filesystem>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::actors::csi {
namespace {

TEST(csi_mounts, a_folder_without_records_holds_nothing) {
  auto home = std::filesystem::temp_directory_path() / ("troupe-csi-mounts-" + std::to_string(::getpid()));
  std::filesystem::create_directories(home / "volumes/kubernetes.io~csi/v");
  EXPECT_TRUE(held_by(home.string()).empty());
  EXPECT_TRUE(held_here(home.string()).empty());
  std::filesystem::create_directories(home / "volumes/kubernetes.io~csi/v/mount");
  EXPECT_EQ(held_by(home.string()).size(), 1U) << "a mount point shows that a record was lost";
  std::filesystem::remove_all(home);
}

} // namespace
} // namespace troupe::actors::csi
