#include "policies/api/services/custom_dns.hpp"
#include "policies/proxy/hosts/dns_service.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::traffic {
namespace {

struct dns_settings_test : testing::Test {
  /// Plans with this `hosts` entry, or without a ConfigMap, and applies the write.
  controllers::plan sync(const char* hosts) {
    const api::json::object body{{"metadata", {{"name", "kube-dns"}}}, {"data", {{"hosts", hosts ? hosts : ""}}}};
    auto plan = plan_dns_settings(hosts ? api::object::make(body) : nullptr, service, "cluster.local");
    if (!plan.batches.empty()) service = api::object::make(plan.batches[0][0].body);
    return plan;
  }
  [[nodiscard]] std::string_view published() const {
    return api::string_at(service->annotations(), {services::custom_dns_annotation});
  }

  api::object_ptr service = api::object::make(dns_service("10.96.0.10"));
};

TEST_F(dns_settings_test, follows_the_config_map_and_keeps_the_last_valid_settings) {
  EXPECT_TRUE(sync(nullptr).idle());
  sync("10.0.0.5 nas");
  EXPECT_EQ(published(), R"({"hosts":"10.0.0.5 nas"})");
  EXPECT_TRUE(sync("10.0.0.5 nas").idle());
  EXPECT_EQ(sync("nas").events.at(0).reason, "InvalidDNSSettings");
  EXPECT_EQ(published(), R"({"hosts":"10.0.0.5 nas"})");
  sync(nullptr);
  EXPECT_EQ(published(), "");
}

TEST_F(dns_settings_test, publishes_wildcards_as_names_that_older_nodes_accept) {
  sync("10.0.0.5 nas *.lan");
  EXPECT_EQ(published(), R"({"hosts":"10.0.0.5 nas _wildcard.lan"})");
}

TEST_F(dns_settings_test, publishes_coredns_custom_and_warns_once) {
  api::object_table config_maps;
  config_maps.put(api::object::parse(R"({"apiVersion":"v1","kind":"ConfigMap","data":{"a.override":"log"},
    "metadata":{"name":"coredns-custom","namespace":"kube-system"}})"));
  const auto plan = plan_coredns_settings(config_maps, service);
  EXPECT_EQ(plan.events.at(0).reason, "DNSSettingsIgnored");
  service = api::object::make(plan.batches.at(0).at(0).body);
  EXPECT_TRUE(plan_coredns_settings(config_maps, service).idle());
  EXPECT_FALSE(plan_coredns_settings(api::object_table(), service).idle());
}

TEST_F(dns_settings_test, leaves_the_service_of_another_dns_server_alone) {
  auto body = service->body();
  api::set_at(body, {"spec", "selector", "k8s-app"}, "kube-dns");
  service = api::object::make(body);
  EXPECT_TRUE(sync("10.0.0.5 nas").idle());
}

} // namespace
} // namespace troupe::policies::traffic
