#include "objects.hpp"
#include "policies/cloud_controller/instance.hpp"

namespace troupe::policies::cloud {
namespace {

using step_kind = node_step::kind;
const std::string fresh_spec = R"({"taints":[{"key":"node.cloudprovider.kubernetes.io/uninitialized"},{"key":"own"}]})",
                  known_spec = R"({"providerID":"x://1"})";

TEST(instance_test, addresses_come_before_the_taint_goes) {
  auto instance = document(R"({"exists":true,"providerID":"x://1","zone":"a","addresses":[
    {"type":"InternalIP","address":"10.9.9.9"},{"type":"ExternalIP","address":"192.0.2.1"}]})");
  auto first = next_node_step(*node_of(fresh_spec), instance);
  EXPECT_EQ(first.patch.at("status"), json::parse(R"({"addresses":[
    {"type":"InternalIP","address":"10.0.0.1"},{"type":"ExternalIP","address":"192.0.2.1"}]})"));
  auto body = node_of(fresh_spec)->body();
  body["status"] = first.patch.at("status");
  auto second = next_node_step(*api::object::make(body), instance);
  EXPECT_EQ(second.patch.at("spec"), json::parse(R"({"providerID":"x://1","taints":[{"key":"own"}]})"));
  EXPECT_EQ(api::string_at(second.patch, {"metadata", "labels", "topology.kubernetes.io/zone"}), "a");
}

TEST(instance_test, only_a_silent_node_that_had_an_instance_goes_with_it) {
  const auto gone = document(R"({"exists":false})");
  EXPECT_EQ(next_node_step(*node_of(known_spec, false), gone).what, step_kind::remove);
  EXPECT_EQ(next_node_step(*node_of(known_spec, true), gone).what, step_kind::none);
  EXPECT_EQ(next_node_step(*node_of(fresh_spec, false), gone).what, step_kind::wait);
}

TEST(instance_test, an_instance_that_is_off_has_a_taint_until_its_node_is_ready) {
  const auto off = document(R"({"exists":true,"shutdown":true})");
  auto tainted = next_node_step(*node_of(known_spec, false), off).patch.at("spec");
  EXPECT_EQ(tainted,
            json::parse(R"({"taints":[{"key":"node.cloudprovider.kubernetes.io/shutdown","effect":"NoSchedule"}]})"));
  EXPECT_EQ(next_node_step(*node_of(json::serialize(tainted), false), off).what, step_kind::none);
  EXPECT_EQ(next_node_step(*node_of(json::serialize(tainted), true), off).patch.at("spec"),
            json::parse(R"({"taints":null})"));
}

} // namespace
} // namespace troupe::policies::cloud
