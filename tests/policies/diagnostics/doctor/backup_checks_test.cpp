#include "policies/diagnostics/doctor/cluster_checks.hpp"
#include "tests/policies/diagnostics/doctor/verdicts.hpp"

namespace troupe::policies::doctor {
namespace {

api::json::object protected_cluster_status() {
  return api::json::parse(R"({"items": [{"kind": "Cluster", "state": "Protected", "ageSeconds": 30,
    "lastBackup": "2026-01-01T00:00:00Z", "verified": "2026-01-01T00:00:00Z", "survives": "host"}]})")
      .as_object();
}

findings check_two_volumes_in(const char* state) {
  auto status = protected_cluster_status();
  for (const auto* name : {"a", "b"})
    status.at("items").as_array().push_back(api::json::object{
        {"kind", "Volume"}, {"namespace", "shop"}, {"name", name}, {"state", state}, {"message", "Free text."}});
  return check_backups(status);
}

TEST(doctor_backups, a_protected_cluster_passes) {
  const auto found = check_backups(protected_cluster_status());
  ASSERT_EQ(verdicts(found), "backups=passed");
  EXPECT_EQ(found[0].message, "Cluster: Protected (last backup 30s ago, verified, survives: host)");
}

TEST(doctor_backups, nothing_passes_while_a_row_has_a_message) {
  for (const auto* state : {"NoBackup", "SameDisk", "NotScheduled", "Unsupported", "Unverified", "Inherited", "Other"})
    EXPECT_EQ(verdicts(check_two_volumes_in(state)), "backups=warning") << state;
  for (const auto* state : {"Stale", "Damaged", "Unknown"})
    EXPECT_EQ(verdicts(check_two_volumes_in(state)), "backups=failed") << state;
}

TEST(doctor_backups, equal_rows_are_grouped_and_free_text_stays_in_the_detail) {
  const auto found = check_two_volumes_in("NoBackup");
  EXPECT_EQ(found.at(0).message, "PVC shop/a, PVC shop/b: NoBackup");
  EXPECT_EQ(found.at(0).detail, "Free text.");
}

TEST(doctor_backups, errors_and_warnings_are_reported) {
  auto status = protected_cluster_status();
  status["warnings"].emplace_array().emplace_back("slow");
  status["errors"].emplace_array().emplace_back("unreadable");
  EXPECT_EQ(verdicts(check_backups(status)), "backups=warning backups=failed");
}

} // namespace
} // namespace troupe::policies::doctor
