#include "policies/diagnostics/inspector/waterfall.hpp"
#include "policies/diagnostics/inspector/waterfall_text.hpp"
#include "tests/policies/diagnostics/inspector/trace_fixture.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(trace_text, names_a_slow_webhook_and_what_is_missing) {
  trace_builder b;
  b.add("a", "apiserver", 2'000, tracing::category::outside).detail = "policy.example.com";
  b.milestone("pod created", "default/web");
  b.trace.warnings.emplace_back("node b is old");
  const auto shown = waterfall_text(waterfall_document(b.trace, false), 80);
  EXPECT_THAT(shown, testing::ContainsRegex("99% +outside +a +apiserver +call policy.example.com"));
  for (const auto* part : {"100% accounted for", "Unfinished: pod default/web", "Warning: node b is old"})
    EXPECT_THAT(shown, testing::HasSubstr(part));
  EXPECT_EQ(waterfall_text(waterfall_document({}, false), 80), "");
}

TEST(trace_text, lists_the_newest_requests_of_all_nodes_first) {
  const auto response = api::parse_or_empty(R"({"nodes": [
    {"name": "a", "slowRequests": [{"ageMs": 9000, "path": "earlier"}]},
    {"name": "b", "slowRequests": [{"ageMs": 10, "path": "later"}]}, {"name": "c", "error": "old"}]})");
  const auto shown = recent_requests_text(response, false);
  EXPECT_LT(shown.find("later"), shown.find("earlier"));
  EXPECT_THAT(shown, testing::HasSubstr("Warning: node c: old"));
}

} // namespace
} // namespace troupe::policies::inspection
