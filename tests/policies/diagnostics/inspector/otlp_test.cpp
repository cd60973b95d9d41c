#include "policies/api/schema/protobuf_wire.hpp"
#include "policies/diagnostics/inspector/otlp.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

TEST(otlp, a_request_covers_its_effects_and_other_requests_are_left_out) {
  aligned_trace trace;
  const auto add = [&](const char* node, std::uint64_t parent, std::int64_t end_ns) {
    auto& span = trace.spans.emplace_back();
    span.id = trace.spans.size();
    span.parent = parent;
    if (parent != 0 && parent < span.id) span.parent_index = parent - 1;
    span.node = node;
    span.end_ns = end_ns;
  };
  add("server", 0, 10);
  add("worker", 1, 500);
  add("other-server", 0, 20);
  add("other-worker", 3, 900);
  add("orphan", 99, 30);
  exported_requests requests;
  EXPECT_EQ(encode_otlp(trace, requests, 1'000), "");
  requests[1] = {7, "create pods"};
  const auto encoded = encode_otlp(trace, requests, 1'000);
  std::string root;
  schema::wire_writer writer(root);
  writer.bytes(4, std::string(7, '\0') + '\7');
  writer.bytes(5, "create pods");
  writer.number(6, 2);
  writer.fixed64(7, 1'000);
  writer.fixed64(8, 1'500);
  using testing::HasSubstr;
  EXPECT_THAT(encoded, testing::AllOf(HasSubstr(root), HasSubstr("worker"), HasSubstr("orphan")));
  EXPECT_THAT(encoded, testing::Not(HasSubstr("other-")));
}

TEST(otlp, only_temporary_failures_are_retried) {
  for (const int status : {0, 429, 502, 503, 504})
    EXPECT_TRUE(read_otlp_response(status, "").retry) << status;
  EXPECT_FALSE(read_otlp_response(400, "").retry);
  EXPECT_NE(read_otlp_response(400, "").error, "");
  EXPECT_EQ(read_otlp_response(200, "").error, "");
  EXPECT_EQ(read_otlp_response(200, "\x0a\x02\x08\x03").error, "the collector rejected 3 spans");
}

} // namespace
} // namespace troupe::policies::inspection
