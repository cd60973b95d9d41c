#include "policies/runtime/mount_restrictions.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(mount_restrictions, are_inherited_except_by_the_read_only_volumes_of_the_node) {
  const auto options_for = [](const std::string& source, const api::json::array& options) {
    api::json::object spec;
    spec["mounts"].emplace_array().emplace_back(api::json::object{{"source", source}, {"options", options}});
    const auto mount_of = [](const std::string& path) {
      return mount_facts{path == "/data/tmpfs" ? 2U : 1U, {"noexec"}};
    };
    inherit_mount_restrictions(spec, mount_of, {"/data"});
    return api::json::serialize(spec.at("mounts").at(0).at("options"));
  };
  EXPECT_EQ(options_for("/database", {"rbind", "ro"}), R"(["rbind","ro","noexec"])");
  EXPECT_EQ(options_for("/data/pods", {"rbind", "rw"}), R"(["rbind","rw","noexec"])");
  EXPECT_EQ(options_for("/data/pods", {"rbind", "ro"}), R"(["rbind","ro"])");
  EXPECT_EQ(options_for("/data/tmpfs", {"rbind", "ro"}), R"(["rbind","ro","noexec"])");
  EXPECT_EQ(options_for("/home", {"bind", "noexec"}), R"(["bind","noexec"])");
  EXPECT_EQ(options_for("proc", {"nosuid", "nodev"}), R"(["nosuid","nodev"])");
}

} // namespace
} // namespace troupe::policies::oci
