#include "policies/diagnostics/inspector/waterfall.hpp"
#include "tests/policies/diagnostics/inspector/trace_fixture.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(trace_waterfall, folds_hundreds_of_spans_and_names_what_is_slow) {
  trace_builder b;
  for (int i = 0; i < 500; ++i)
    b.add("a", "store");
  b.add("a", "scheduler", 2'000);
  b.add("b", "kubelet", 900, tracing::category::network);
  b.add("a", "scheduler", 1'000);
  b.milestone("pod ready", "default/web");
  const auto result = api::encode_document(build_waterfall(b.trace, false));
  EXPECT_LE(api::list_at(result, {"rows"}).size(), 36U);
  EXPECT_EQ(api::int_at(result, {"hiddenSpans"}), 0);
  const auto& largest = result.at("contributors").as_array();
  EXPECT_EQ(api::string_at(largest.at(0), {"actor"}), "scheduler");
  EXPECT_EQ(api::int_at(largest.at(0), {"durationNs"}), 3'000 * trace_ms);
  EXPECT_EQ(api::string_at(largest.at(1), {"node"}), "a <-> b");
  EXPECT_EQ(api::encode_document(build_waterfall(b.trace, true)).at("rows").as_array().size(), 504U);
}

TEST(trace_waterfall, the_time_of_missing_spans_is_not_accounted_for) {
  trace_builder b;
  b.milestone("response sent", "create pods/default");
  b.add_after_gap(97, 999);
  b.milestone("pod ready", "default/web");
  const auto result = api::encode_document(build_waterfall(b.trace, false));
  EXPECT_EQ(api::int_at(result, {"elapsedNs"}), 100 * trace_ms);
  EXPECT_EQ(api::int_at(result, {"accountedNs"}), 3 * trace_ms);
}

TEST(trace_waterfall, a_slow_span_beside_the_critical_path_has_a_row) {
  trace_builder b;
  b.milestone("response sent", "create configmaps/default");
  b.add("b", "store");
  b.add("b", "log_writer", 300, tracing::category::disk);
  const auto result = api::encode_document(build_waterfall(b.trace, false));
  EXPECT_EQ(api::string_at(result.at("rows").as_array().at(1), {"actor"}), "log_writer");
  EXPECT_EQ(api::int_at(result, {"hiddenSpans"}), 1);
}

TEST(trace_waterfall, names_the_object_and_the_scheduler_but_no_cpp_types) {
  trace_builder b;
  b.add("a", "apiserver").detail = "create pods/default";
  b.add("a", "scheduler").name = "schedule pod";
  for (int i = 0; i < 500; ++i)
    b.add("a", "store", 1).name = "credit(@u64)";
  b.milestone("response sent", "create pods/default/web");
  const auto result = api::encode_document(build_waterfall(b.trace, false));
  EXPECT_EQ(api::string_at(result, {"title"}), "create pods/default/web");
  EXPECT_EQ(api::string_at(result.at("rows").as_array().at(1), {"actor"}), "scheduler");
  EXPECT_EQ(api::string_at(result.at("rows").as_array().at(2), {"name"}), "credit");
}

} // namespace
} // namespace troupe::policies::inspection
