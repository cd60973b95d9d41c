#include "actors/diagnostics/inspector/requests.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/base/tracing.hpp"
#include "tests/actors/diagnostics/inspector/fixture.hpp"

namespace troupe::actors::inspector {
namespace {

TEST_F(inspector_test, a_trace_is_listed_and_collected_without_the_spans_of_others) {
  run();
  const auto buffer = tracing::span_buffer::of(sys);
  const tracing::trace_id wanted{1, 2}, other{3, 4};
  for (const auto id : {wanted, other}) {
    const tracing::scope request(sys, buffer->begin(id, tracing::trace_kind::requested, 60s), "request");
    tracing::set_detail("create pods/default");
  }
  EXPECT_EQ(ask({{"what", "requests"}}).at("traces").as_array().size(), 2U);
  const auto reports = ask({{"what", "spanReports"}, {"trace", inspection::trace_id_text(wanted)}});
  const auto trace = align_trace(wanted, inspection::decode_nodes<inspection::collected_spans>(reports));
  ASSERT_EQ(trace.spans.size(), 1U);
  EXPECT_EQ(trace.spans[0].node, "host1");
  EXPECT_EQ(trace.spans[0].detail, "create pods/default");
  EXPECT_TRUE(ask({{"what", "spans"}, {"trace", inspection::trace_id_text({})}}).contains("error"));
}

} // namespace
} // namespace troupe::actors::inspector
