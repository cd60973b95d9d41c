#include "policies/runtime/mounts.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::oci {
namespace {

std::string error_with(propagation wanted, const source_mount& source) {
  const auto valid = check_mount_propagation({"/mnt/disks/one", "/v", false, wanted}, source);
  return valid ? "" : valid.error().message();
}

TEST(propagation, bidirectional_needs_a_shared_mount) {
  EXPECT_EQ(error_with(propagation::bidirectional, {.mount_point = "/mnt", .is_shared = true}), "");
  for (const auto& source : {source_mount{"/mnt"}, source_mount{.mount_point = "/mnt", .is_slave = true},
                             source_mount{.mount_point = "/mnt", .is_in_data_directory = true}})
    EXPECT_THAT(error_with(propagation::bidirectional, source),
                testing::StartsWith(R"(path "/mnt/disks/one" is mounted on "/mnt" but it is not a shared mount)"));
}

TEST(propagation, host_to_container_needs_a_mount_that_receives_events) {
  EXPECT_EQ(error_with(propagation::host_to_container, {.is_shared = true}), "");
  EXPECT_EQ(error_with(propagation::host_to_container, {.is_slave = true}), "");
  EXPECT_THAT(error_with(propagation::host_to_container, {"/"}), testing::HasSubstr("not a shared or slave mount"));
}

TEST(propagation, other_mounts_work_on_a_host_whose_mounts_are_private) {
  EXPECT_EQ(error_with(propagation::none, {"/"}), "");
  EXPECT_EQ(error_with(propagation::host_to_container, {.mount_point = "/", .is_in_data_directory = true}), "");
}

} // namespace
} // namespace troupe::policies::oci
