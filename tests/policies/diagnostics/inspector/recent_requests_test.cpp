#include "policies/diagnostics/inspector/recent_requests.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::inspection {
namespace {

TEST(recent_requests, only_traces_that_began_on_the_node_are_listed) {
  trace_summarizer summarizer;
  summarizer.add({.trace = {1, 2}, .detail = "create pods/default", .start_ns = 1'000'000});
  summarizer.add({.trace = {1, 2}, .id = 2, .parent = 1, .start_ns = 4'000'000});
  summarizer.add({.trace = {3, 4}, .id = 9, .parent = 8, .detail = "from another node"});
  const auto summaries = summarizer.summaries(6'000'000);
  ASSERT_EQ(summaries.size(), 1U);
  EXPECT_EQ(summaries[0].title, "create pods/default");
  EXPECT_EQ(summaries[0].age_ms, 5);
  EXPECT_EQ(summaries[0].spans, 2);
}

} // namespace
} // namespace troupe::policies::inspection
