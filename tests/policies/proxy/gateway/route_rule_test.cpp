#include "policies/proxy/gateway/route_rule.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::gateway {
namespace {

route_rule http_rule(const std::string& text) { return read_rule("HTTPRoute", json::parse(text)); }

TEST(gateway_route_rule, what_cannot_be_served_is_named) {
  const std::pair<std::string, std::string> rows[] = {
      {R"({"matches": [{"path": {"type": "RegularExpression", "value": "/.*"}}]})", "RegularExpression"},
      {R"({"matches": [{"headers": [{"name": "a\n b", "value": "c"}]}]})", "the name \"a? b\""},
      {R"({"filters": [{"type": "ExternalAuth"}]})", "ExternalAuth"},
      {R"({"backendRefs": [{"filters": [{"type": "RequestMirror"}]}]})", "RequestMirror"},
      {R"({"filters": [{"type": "RequestHeaderModifier", "requestHeaderModifier": {"set": [{"name": "a", "value": "b\r\nc: d"}]}}]})",
       "the value"},
      {R"({"filters": [{"type": "ResponseHeaderModifier", "responseHeaderModifier": {"remove": ["Content-Length"]}}]})",
       "Content-Length"},
      {R"({"filters": [{"type": "RequestRedirect", "requestRedirect": {"statusCode": 200}}]})", "200"},
      {R"({"timeouts": {"request": "1 day"}})", "1 day"},
      {R"({"backendRefs": [{"weight": -1}]})", "weight"}};
  for (auto& [rule, words] : rows)
    EXPECT_NE(http_rule(rule).complaint.find(words), std::string::npos) << rule;
}

TEST(gateway_route_rule, the_shorter_timeout_counts_and_zero_is_none) {
  EXPECT_EQ(http_rule(R"({"timeouts": {"request": "1m30s", "backendRequest": "0s"}})").own.timeout_ms, 90'000);
  EXPECT_EQ(http_rule(R"({"timeouts": {"request": "1h", "backendRequest": "5ms"}})").own.timeout_ms, 5);
  EXPECT_EQ(http_rule(R"({"timeouts": {"request": "0s"}})").own.timeout_ms, 0);
}

TEST(gateway_route_rule, methods_of_grpc_are_paths) {
  using part = http_routes::request_match::part;
  auto rule = read_rule("GRPCRoute", json::parse(R"({"matches": [{"method": {"service": "s", "method": "m"}},
    {"method": {"service": "s"}}, {"method": {"method": "m"}}]})"));
  ASSERT_EQ(rule.matches.size(), 3u);
  EXPECT_EQ(std::pair(rule.matches[0].of_path, rule.matches[0].path), std::pair(part::whole, std::string("/s/m")));
  EXPECT_EQ(rule.matches[1].of_path, part::first_segments);
  EXPECT_EQ(rule.matches[2].of_path, part::last_segment);
}

} // namespace
} // namespace troupe::policies::gateway
