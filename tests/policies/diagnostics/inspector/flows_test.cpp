#include "policies/diagnostics/inspector/flows.hpp"
#include <gmock/gmock.h>
#include <random>

namespace troupe::policies::inspection {
namespace {

constexpr std::string_view flow_reports = R"([
  {"name": "a", "windowNs": 20000000000, "links": [{"peer": "b", "roundTripNs": 200000000}],
   "actors": [{"id": 1, "name": "node_api", "kind": "node_api", "component": "apiserver"}],
   "received": [{"receiver": 1, "sender": 1, "senderNode": "b", "count": 60, "bytes": 3000},
                {"receiver": 1, "sender": 2, "senderNode": "b", "count": 40, "bytes": 1000},
                {"receiver": 1, "senderKind": "http", "count": 20}]},
  {"name": "b", "actors": [{"id": 1, "name": "kubelet/b", "kind": "kubelet", "component": "kubelet"},
                           {"id": 2, "name": "pod", "kind": "pod", "component": "kubelet"}]},
  {"name": "old", "error": "unsupported"}])";

flow_graph example_flows(std::string_view level, std::string_view reports = flow_reports) {
  const auto parsed = api::parse_or_null(reports);
  return join_flows(decode_results<flow_report>(api::list_at(parsed, {})), level);
}

TEST(flows, names_remote_senders_and_sums_components) {
  const auto by_actor = api::encode_document(example_flows("actor"));
  EXPECT_EQ(api::string_at(by_actor.at("flows").at(0), {"from", "actor"}), "kubelet/b");
  EXPECT_EQ(api::string_at(by_actor.at("nodes").at(2), {"error"}), "unsupported");
  const auto grouped = api::encode_document(example_flows("component"));
  const auto& found = api::list_at(grouped, {"flows"});
  ASSERT_EQ(found.size(), 2U);
  EXPECT_DOUBLE_EQ(found[0].at("messagesPerSecond").as_double(), 5);
  EXPECT_DOUBLE_EQ(found[0].at("bytesPerSecond").as_double(), 200);
  EXPECT_EQ(api::string_at(found[1], {"from", "component"}), "external");
  EXPECT_TRUE(found[1].at("bytesPerSecond").is_null());
}

TEST(flows, shows_a_slow_link_and_the_number_of_hidden_rows) {
  auto response = example_flows("actor");
  select_flows(response, "b");
  EXPECT_THAT(flows_text(response, 1), testing::ContainsRegex("200ms.*SLOW"));
  EXPECT_THAT(flows_text(response, 1), testing::HasSubstr("1 of 2 flows"));
}

TEST(flows, names_a_link_once_if_every_measuring_end_finds_it_slow) {
  const auto response = api::json::parse(R"({"links": [
    {"node": "b", "peer": "a", "roundTripNs": 250000000}, {"node": "a", "peer": "b", "roundTripNs": 240000000},
    {"node": "a", "peer": "c", "roundTripNs": 900000000}, {"node": "c", "peer": "a", "roundTripNs": 1000000},
    {"node": "a", "peer": "d", "roundTripNs": 300000000}, {"node": "d", "peer": "a", "roundTripNs": null}]})");
  EXPECT_EQ(slow_links_text(api::decode_document<flow_graph>(response.as_object())),
            "SLOW link a <-> d: round trip 300ms\nSLOW link a <-> b: round trip 240ms\n");
}

TEST(flows, tolerates_damaged_reports) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 generator(seed);
    std::string damaged(flow_reports);
    const auto position = generator() % damaged.size();
    damaged[position] = "-9.ex"[generator() % 5];
    EXPECT_FALSE(flows_text(example_flows("actor", damaged), 0).empty()) << seed;
  }
}

} // namespace
} // namespace troupe::policies::inspection
