#include "policies/diagnostics/inspector/aligned_trace.hpp"
#include "policies/diagnostics/inspector/waterfall.hpp"
#include "tests/policies/diagnostics/inspector/trace_fixture.hpp"
#include <random>

namespace troupe::policies::inspection {
namespace {

tracing::span span_arriving(std::uint64_t id, std::int64_t caused, std::int64_t arrived) {
  return {.id = id,
          .parent = id - 1,
          .caused_ns = caused,
          .arrived_ns = arrived,
          .queued_ns = arrived,
          .start_ns = arrived,
          .end_ns = arrived + 10};
}

api::json::object encoded_spans(std::string_view node, std::int64_t now, const std::vector<tracing::span>& spans) {
  collected_spans report{{.now_ns = now}, {.sent_ns = 5'000, .received_ns = 9'000, .is_local = node == "a"}};
  for (const auto& span : spans)
    report.spans.items.push_back({span, {}, "store\x1b\n", std::nullopt});
  auto out = api::encode_document(report);
  out["name"] = node;
  return out;
}

aligned_trace align_reports(const api::json::array& reports) {
  return align_trace({1, 2}, decode_results<collected_spans>(reports));
}

TEST(trace_alignment, messages_in_both_directions_correct_an_uneven_round_trip) {
  for (const std::int64_t skew : {-3'600'000 * trace_ms, 7 * trace_ms}) {
    const api::json::array reports{
        encoded_spans("a", 5'000, {span_arriving(1, 0, 100), span_arriving(3, skew + 170, 220)}),
        encoded_spans("b", skew + 8'900, {span_arriving(2, 110, skew + 160)})};
    const auto trace = align_reports(reports);
    ASSERT_EQ(trace.spans.size(), 3U);
    EXPECT_EQ(trace.spans[1].arrived_ns - trace.spans[1].caused_ns, 50);
    EXPECT_EQ(trace.spans[2].arrived_ns - trace.spans[2].caused_ns, 50);
    EXPECT_EQ(trace.spans[1].actor_name, "store\\x1b ");
  }
}

TEST(trace_alignment, nodes_with_missing_spans_are_named) {
  const auto reports =
      api::json::parse(R"([{"name": "a", "error": "old"}, {"name": "b", "dropped": 2, "spans": [7]}])");
  EXPECT_THAT(align_reports(reports.as_array()).warnings,
              testing::ElementsAre("node a is missing from the trace: old", testing::HasSubstr("b dropped 3 spans")));
}

TEST(trace_alignment, arbitrary_reports_give_ordered_times_and_categories_that_add_up) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    const auto any_time = [&] { return static_cast<std::int64_t>(seed % 2 == 0 ? random() : random() % 10'000); };
    api::json::array reports;
    for (const auto* node : {"a", "b", "c"}) {
      std::vector<tracing::span> spans(10);
      for (auto& s : spans) {
        s = {.id = random() % 40, .parent = random() % 40, .milestone = random() % 4 == 0};
        for (auto* time : {&s.caused_ns, &s.arrived_ns, &s.queued_ns, &s.start_ns, &s.end_ns})
          *time = any_time();
        s.wait = static_cast<tracing::category>(random() % 9);
      }
      reports.push_back(encoded_spans(node, reports.empty() ? 5'000 : any_time(), spans));
    }
    const auto trace = align_reports(reports);
    for (const auto& s : trace.spans) {
      const auto cause = s.parent_index ? trace.spans[*s.parent_index].start_ns : s.caused_ns;
      const std::int64_t times[] = {cause, s.caused_ns, s.arrived_ns, s.queued_ns, s.start_ns, s.end_ns};
      EXPECT_TRUE(std::ranges::is_sorted(times));
    }
    const auto result = api::encode_document(build_waterfall(trace, false));
    std::int64_t sum = 0;
    for (const auto& each : result.at("categories").as_object())
      sum += each.value().as_int64();
    EXPECT_EQ(sum, api::int_at(result, {"elapsedNs"}));
  }
}

TEST(trace_alignment, paused_actors_are_named_before_those_that_are_behind) {
  std::vector<actor_sample> actors(3);
  actors[0].name = "busy";
  actors[0].waiting_ns = 499'000'000;
  actors[1].name = "slow";
  actors[1].waiting_ns = 500'000'000;
  actors[2].name = "held";
  actors[2].paused = true;
  EXPECT_THAT(describe_blocked_actors(actors),
              testing::ElementsAre("actor held is paused", "actor slow is behind with its messages"));
  EXPECT_EQ(describe_blocked_actors(std::vector(10, actors[2])).size(), max_blocked_per_node);
}

} // namespace
} // namespace troupe::policies::inspection
