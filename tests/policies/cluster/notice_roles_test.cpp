#include "policies/cluster/notice_roles.hpp"
#include <gtest/gtest.h>
#include <map>

namespace troupe::policies::cluster {
namespace {

TEST(notice_roles, have_their_released_names) {
  using enum health::notice_kind;
  const std::map<std::string, health::fitness_notice> released{
      {"fitness/7/reporting", {7, reporting}},   {"fitness/7/stopping", {7, stopping}},
      {"fitness/7/impaired", {7, impaired}},     {"fitness/7/no-quorum", {7, no_quorum}},
      {"fitness/7/restarting", {7, restarting}}, {"fitness/7/impaired-worker", {7, impaired_worker}},
      {"fitness/7/linked", {7, linked}},         {"fitness/7/partitioned", {7, partitioned}},
      {"fitness/7/responsive", {7, responsive}}, {"fitness/7/disk-low", {7, disk_low}},
      {"fitness/7/cut-from-12", {7, cut, 12}},   {"fitness/7/disk-critical", {7, disk_critical}}};
  EXPECT_EQ(released.size(), static_cast<std::size_t>(health::last_notice_kind) + 1);
  for (const auto& [role, notice] : released) {
    EXPECT_EQ(notice_role(notice), role);
    EXPECT_EQ(parse_notice_role(role), notice);
  }
}

TEST(notice_roles, other_roles_are_not_notices) {
  for (const auto* role : {"", "fitness/", "fitness//", "fitness/linked", "fitness/x/linked", "fitness/07/linked",
                           "fitness/7/8/linked", "fitness/7/cut-from-", "fitness/7/messages", "node/7/linked"})
    EXPECT_EQ(parse_notice_role(role), std::nullopt) << role;
}

} // namespace
} // namespace troupe::policies::cluster
