#include "policies/kubelet/volumes/backup_rules.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::node {
namespace {

error_or<pod_backup_rules> backup_rules_with(const std::string& name, const char* value) {
  auto pod = api::parse_or_empty(R"({"spec":{"containers":[{"name":"db"},{"name":"proxy"}]}})");
  api::set_at(pod, {"metadata", "annotations", "troupe.dev/backup-" + name}, value);
  return backup_rules_of(pod);
}

TEST(backup_rules, a_hook_is_a_shell_command_or_a_list) {
  using words = std::vector<std::string>;
  EXPECT_EQ(backup_rules_with("pre-hook", "[ -e x ]").value().pre_hook, (words{"/bin/sh", "-c", "[ -e x ]"}));
  EXPECT_EQ(backup_rules_with("post-hook", R"(["a", "b c"])").value().post_hook, (words{"a", "b c"}));
  EXPECT_EQ(backup_rules_with("pre-hook", "true").value().container, "db");
  for (const auto* invalid : {"[]", R"(["a", 1])", R"(["a")"}) {
    EXPECT_FALSE(backup_rules_with("pre-hook", invalid)) << invalid;
  }
}

TEST(backup_rules, timeouts_are_bounded) {
  EXPECT_EQ(backup_rules_with("freeze-timeout", "0s").value().freeze_timeout.count(), 0);
  EXPECT_FALSE(backup_rules_with("freeze-timeout", "6m"));
  EXPECT_FALSE(backup_rules_with("freeze-timeout", "soon"));
  EXPECT_FALSE(backup_rules_with("hook-timeout", "0s"));
}

TEST(backup_rules, only_the_cgroup_of_the_pod_is_frozen) {
  EXPECT_EQ(freezer_file("0::/k/poda-1/c\n6:freezer:/k/poda-1/c\n", "a-1"),
            "/sys/fs/cgroup/freezer/k/poda-1/freezer.state");
  EXPECT_EQ(freezer_file("0::/k.slice/k-poda_1.slice/c.scope\n", "a-1"),
            "/sys/fs/cgroup/k.slice/k-poda_1.slice/cgroup.freeze");
  EXPECT_EQ(freezer_file("0::/user.slice/session.scope\n", "a-1"), "");
  EXPECT_EQ(freezer_file("0::/kubepods/poda-1/c\n", ""), "");
}

std::string eviction_reserve_error(std::string_view thresholds, const metrics::file_system& disk, std::uint64_t bytes) {
  const auto checked = check_eviction_reserve(parse_thresholds(thresholds).value(), disk, bytes);
  return checked ? "" : checked.error().message();
}

TEST(backup_rules, a_copy_stops_above_the_eviction_threshold) {
  const metrics::file_system disk{.capacity_bytes = 6000ULL << 20, .available_bytes = 420 << 20};
  EXPECT_EQ(eviction_reserve_error("nodefs.available<5%", disk, 60 << 20), "");
  EXPECT_TRUE(eviction_reserve_error("nodefs.available<5%", disk, 61 << 20).ends_with("nodefs.available<5%"));
  EXPECT_NE(eviction_reserve_error("nodefs.available<5%", disk, ~0ULL), "");
  EXPECT_TRUE(eviction_reserve_error("nodefs.available<5%,imagefs.available<1Gi", disk, 0).ends_with("<1Gi"));
  for (const auto* inactive : {"none", "memory.available<1Ti", "nodefs.available<0%", "nodefs.inodesFree<100"}) {
    EXPECT_EQ(eviction_reserve_error(inactive, disk, 420 << 20), "") << inactive;
    EXPECT_EQ(eviction_reserve_bytes(parse_thresholds(inactive).value(), disk), 0U) << inactive;
  }
}

TEST(backup_rules, the_margin_is_small_on_a_large_disk) {
  const metrics::file_system disk{.capacity_bytes = 1000ULL << 30, .available_bytes = 70ULL << 30};
  EXPECT_EQ(eviction_reserve_error("nodefs.available<5%", disk, 19ULL << 30), "");
  const auto thresholds = parse_thresholds("nodefs.available<5%,imagefs.available<1Gi").value();
  EXPECT_EQ(eviction_reserve_bytes(thresholds, disk), 51ULL << 30);
}

TEST(backup_rules, a_copy_leaves_inodes) {
  metrics::file_system disk{.inodes = 200'000, .inodes_free = 12'000};
  EXPECT_EQ(eviction_reserve_error("nodefs.inodesFree<5%", disk, 0), "");
  --disk.inodes_free;
  EXPECT_TRUE(eviction_reserve_error("nodefs.inodesFree<5%", disk, 0).ends_with("nodefs.inodesFree<5%"));
}

TEST(backup_caveat_test, names_skipped_and_misspelled_hooks) {
  const auto caveat = [](const char* annotation, bool is_running) {
    api::json::object pod;
    api::set_at(pod, {"metadata", "annotations", annotation}, "sync");
    return backup_caveat(*api::object::make(pod), is_running);
  };
  EXPECT_EQ(caveat("troupe.dev/backup-pre-hook", true), "");
  EXPECT_TRUE(caveat("troupe.dev/backup-pre-hook", false).ends_with("was skipped"));
  EXPECT_TRUE(caveat("troupe.dev/backup-prehook", true).ends_with("was ignored"));
}

} // namespace
} // namespace troupe::policies::node
