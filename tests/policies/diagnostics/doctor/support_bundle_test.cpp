#include "policies/diagnostics/doctor/finding.hpp"
#include "policies/diagnostics/doctor/support_bundle.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::doctor {
namespace {

TEST(doctor_bundle, only_listed_fields_remain) {
  const auto document = api::json::parse(R"({"a": [{"b": 1, "c": 2}, "text"], "d": {"e": 3}, "f": 4})");
  EXPECT_EQ(select_fields(document, "a.b d missing.x"), api::json::parse(R"({"a": [{"b": 1}, {}], "d": {"e": 3}})"));
}

TEST(doctor_bundle, no_source_keeps_free_text) {
  const auto response = api::json::parse(R"({"items": [{"data": {"k": "SECRET"}, "message": "SECRET", "error": "SECRET",
    "metadata": {"name": "kept", "annotations": {"a": "SECRET"}, "labels": {"a": "SECRET"}},
    "spec": {"template": "SECRET", "containers": [{"env": [{"value": "SECRET"}], "command": ["SECRET"], "args": ["SECRET"]}]},
    "status": {"message": "SECRET", "conditions": [{"message": "SECRET"}],
               "containerStatuses": [{"state": {"terminated": {"message": "SECRET"}}}]}}]})");
  for (const auto& source : bundle_sources()) {
    const auto kept = api::json::serialize(select_items(response.as_object(), source));
    EXPECT_EQ(kept.find("SECRET"), std::string::npos) << kept;
    EXPECT_NE(kept.find("kept"), std::string::npos) << kept;
  }
  const auto report = report_document({{"nodes", verdict::failed, "kept", "kept", "SECRET"}});
  EXPECT_EQ(api::json::serialize(select_fields(report, report_fields)).find("SECRET"), std::string::npos);
}

TEST(doctor_bundle, a_log_line_loses_its_values) {
  EXPECT_EQ(log_outline("[2026-01-02 03:04:05.678] [troupe] [warning] backup: upload_failed key=SECRET\nSECRET\n"
                        "[2026-01-02 03:04:05.679] [troupe] [info] token: abc.SECRET\n"),
            "[2026-01-02 03:04:05.678] [troupe] [warning] backup: upload_failed\n");
}

} // namespace
} // namespace troupe::policies::doctor
