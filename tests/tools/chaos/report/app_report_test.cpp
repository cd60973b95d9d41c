#include "tools/chaos/report/app_report.hpp"
#include <gmock/gmock.h>

namespace troupe::tools::chaos {
namespace {

using testing::HasSubstr;

app_runs failed_app_run() {
  const std::vector<policies::chaos::app::event> events{
      {.from_ms = 100, .to_ms = 200, .fault = "pause", .targets = {"pod a"}, .evidence = {"2 processes stopped"}}};
  const auto check = policies::chaos::app::evaluate(
      {.name = "<page>"}, {{0, ""}, {100, "a\x01\xff&"}, {200, "b"}, {300, ""}}, events, {400});
  return {{.seed = 1, .duration_ms = 400, .events = events, .checks = {check}}};
}

TEST(app_report, json_joins_consecutive_failures_to_an_outage) {
  const auto document = app_document("shop", failed_app_run(), {});
  EXPECT_FALSE(api::bool_at(document, {"passed"}, true));
  EXPECT_THAT(api::json::serialize(document), HasSubstr(R"("outages":[{"fromMs":100,"toMs":300,"probes":2,)"));
  EXPECT_FALSE(api::bool_at(app_document("shop", {}, {}), {"passed"}, true)) << "nothing ran";
}

TEST(app_report, the_output_of_commands_cannot_break_the_markup) {
  for (const auto& report : {app_junit("shop", failed_app_run()), app_page({}, failed_app_run())}) {
    EXPECT_THAT(report, HasSubstr("&lt;page&gt;"));
    EXPECT_THAT(report, HasSubstr("a?\uFFFD&amp;"));
  }
  EXPECT_THAT(app_junit("shop", failed_app_run()), HasSubstr(R"(tests="2" failures="1" errors="0")"));
}

TEST(app_report, a_doubt_is_printed_once) {
  auto runs = failed_app_run();
  runs[0].checks.emplace_back().doubt = "RepeatedErrors";
  const auto report = app_text("shop", runs[0]);
  EXPECT_THAT(report, HasSubstr("RepeatedErrors"));
  EXPECT_EQ(report.find("RepeatedErrors"), report.rfind("RepeatedErrors"));
}

TEST(app_report, every_format_has_the_evidence_and_its_gaps) {
  auto runs = failed_app_run();
  runs[0].checks.clear();
  runs[0].images = {{.name = "web:1", .id = "sha256:12", .pods = {"shop/web-0"}}, {.name = "db:1", .error = "unused"}};
  runs[0].not_checked = {"The worker"};
  runs[0].remaining_problems = {"LookupFailed"};
  runs[0].pod_changes = "Pod shop/web-0 restarted once";
  for (const auto& report : {app_text("shop", runs[0]), app_junit("shop", runs), app_page({}, runs),
                             api::json::serialize(app_document("shop", runs, {}))}) {
    EXPECT_THAT(report, testing::AllOf(HasSubstr("2 processes stopped"), HasSubstr("sha256:12"),
                                       HasSubstr("restarted once"), HasSubstr("the image db:1 was not tested: unused"),
                                       HasSubstr("The worker"), HasSubstr("LookupFailed")));
  }
  EXPECT_THAT(app_junit("shop", runs), HasSubstr(R"(failures="0" errors="1")"));
}

} // namespace
} // namespace troupe::tools::chaos
