#include "policies/kubelet/devices/claim_health.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::devices {
namespace {

struct claim_health_test : testing::Test {
  using level = claim_health::level;
  claim_health_test() {
    claims["c"] = {"ns",
                   "gpus",
                   "c",
                   {"d"},
                   {"u"},
                   true,
                   {{{"big/first"}, {"d/gpu=a"}, "d", "p", "a"}, {{"small"}, {}, "d", "p", "b"}}};
  }
  [[nodiscard]] api::json::value status(const std::string& container, int seconds = 0) const {
    return health.status_of(*pod, claims, start + std::chrono::seconds(seconds)).at(container).at(0);
  }
  [[nodiscard]] std::string first(std::string_view field, int seconds = 0) const {
    return std::string(api::string_at(status("all", seconds).at("resources").at(0), {field}));
  }

  api::object_ptr pod = api::object::parse(R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"p","uid":"u"},
    "spec":{"resourceClaims":[{"name":"gpu","resourceClaimName":"gpus"}],"containers":[{"name":"none"},
      {"name":"all","resources":{"claims":[{"name":"gpu"}]}},
      {"name":"one","resources":{"claims":[{"name":"gpu","request":"big"}]}}]}})");
  std::map<std::string, dra::held_claim> claims;
  claim_health health;
  api::time_point start{};
};

TEST_F(claim_health_test, containers_list_the_devices_of_their_requests) {
  health.update("d", {{"p", "b", level::unhealthy, "hot"}}, start);
  EXPECT_EQ(status("all"), api::parse_or_null(R"({"name":"claim:gpu","resources":[
    {"resourceID":"d/gpu=a","health":"Unknown"},{"resourceID":"d/p/b","health":"Unhealthy","message":"hot"}]})"));
  EXPECT_EQ(status("one"), api::parse_or_null(R"({"name":"claim:gpu/big","resources":[
    {"resourceID":"d/gpu=a","health":"Unknown"}]})"));
  EXPECT_FALSE(health.status_of(*pod, claims, start).contains("none"));
}

TEST_F(claim_health_test, a_report_lasts_until_its_timeout_or_the_end_of_the_stream) {
  health.update("d", {{"p", "a", level::healthy, "", -1}}, start);
  health.update("d", {}, start);
  EXPECT_EQ(first("health", 30), "Healthy");
  EXPECT_EQ(first("health", 31), "Unknown");
  health.update("d", {{"p", "a", level::healthy, "", INT64_MAX}}, start);
  EXPECT_EQ(first("health", 100000), "Healthy");
  health.forget("d");
  EXPECT_EQ(first("health"), "Unknown");
}

TEST_F(claim_health_test, ids_are_unique_and_messages_are_truncated) {
  claims["c"].devices[1].cdi_devices = {"d/gpu=a"};
  const std::string kept(1020, 'x');
  health.update("d", {{"p", "a", level::healthy}, {"p", "b", level::unhealthy, kept + "€€"}}, start);
  EXPECT_EQ(status("all").at("resources").as_array().size(), 1U);
  EXPECT_EQ(first("health"), "Unhealthy");
  EXPECT_EQ(first("message"), kept + "...");
}

TEST_F(claim_health_test, merging_keeps_the_entries_of_other_sources) {
  const auto list = [](std::string_view json) { return api::json::array(api::parse_or_null(json).as_array()); };
  auto merged = list(R"([{"name":"claim:a"},{"name":"x.io/y"}])");
  merge_resource_status(merged, list(R"([{"name":"claim:a","resources":[]},{"name":"claim:b"}])"));
  EXPECT_EQ(merged, list(R"([{"name":"claim:a","resources":[]},{"name":"x.io/y"},{"name":"claim:b"}])"));
}

} // namespace
} // namespace troupe::policies::devices
