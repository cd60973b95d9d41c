#include "tests/policies/apiserver/strategy/documents.hpp"

namespace troupe::policies::strategy {

TEST(device_strategy, news_of_devices_go_with_the_devices) {
  fixture f;
  const api::group_version_kind claim{"resource.k8s.io", "v1", "ResourceClaim"};
  auto old = parse(R"({"metadata":{"name":"c"},"spec":{},"status":{"allocation":{"devices":{"results":[
    {"driver":"d","pool":"p","device":"x"},{"driver":"d","pool":"p","device":"y"}]}}}})");
  auto body = parse(R"({"metadata":{"name":"c"},"status":{
    "allocation":{"devices":{"results":[{"driver":"d","pool":"p","device":"x"}]}},
    "devices":[{"driver":"d","pool":"p","device":"x"},{"driver":"d","pool":"p","device":"y"}]}})");
  prepare_for_update(claim, "status", body, old, f.ctx);
  EXPECT_EQ(at(body, {"status", "devices"}), R"([{"driver":"d","pool":"p","device":"x"}])");
  body["status"].get_object().erase("allocation");
  prepare_for_update(claim, "status", body, old, f.ctx);
  EXPECT_EQ(at(body, {"status", "devices"}), "-");
  // A device that was never allocated stays, so that validation reports it.
  api::set_at(body, {"status", "devices"}, api::json::parse(R"([{"device":"z"}])"));
  prepare_for_update(claim, "status", body, old, f.ctx);
  EXPECT_EQ(at(body, {"status", "devices"}), R"([{"device":"z"}])");
}

TEST(device_strategy, taints_know_when_they_came) {
  fixture f;
  auto body = parse(R"({"metadata":{"name":"s"},"spec":{"devices":[{"name":"x","taints":[{"key":"k"},
    {"key":"l","timeAdded":"2020-01-01T00:00:00Z"}]}]}})");
  prepare_for_create({"resource.k8s.io", "v1", "ResourceSlice"}, body, f.ctx);
  auto& taints = body["spec"].at("devices").at(0).at("taints");
  EXPECT_EQ(api::string_at(taints.at(0), {"timeAdded"}), api::format_time(f.ctx.now));
  EXPECT_EQ(api::string_at(taints.at(1), {"timeAdded"}), "2020-01-01T00:00:00Z");
  EXPECT_EQ(at(body, {"metadata", "generation"}), "1");
}

} // namespace troupe::policies::strategy
