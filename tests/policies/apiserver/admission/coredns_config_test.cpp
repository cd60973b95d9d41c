#include "tests/policies/apiserver/admission/world.hpp"

namespace troupe::policies::admission {
namespace {

struct world_with_dns : world {
  api::object_ptr find(const api::group_resource& type, const api::object_key& key) const override {
    return type.resource == "services" ? dns : world::find(type, key);
  }
  api::object_ptr dns;
};

std::size_t coredns_warning_count(const api::object_ptr& service,
                                  const char* body = R"({"data": {"a.override": "log"}})") {
  world_with_dns cluster;
  api::notes recorded;
  auto config = parse(body);
  cluster.dns = service;
  const request sent{.resource = {"", "configmaps"},
                     .ns = "kube-system",
                     .name = "coredns-custom",
                     .object = &config,
                     .notes = &recorded};
  EXPECT_TRUE(admission::check(sent, cluster).has_value());
  return recorded.warnings.size();
}

TEST(coredns_config, warns_only_if_the_built_in_server_has_the_service) {
  EXPECT_EQ(coredns_warning_count(make(R"({"metadata": {"name": "kube-dns"}})")), 1U);
  EXPECT_EQ(coredns_warning_count(make(R"({"metadata": {"name": "kube-dns"}, "spec": {"selector": {"a": "b"}}})")), 0U);
  EXPECT_EQ(coredns_warning_count(nullptr), 0U);
}

TEST(coredns_config, warns_about_binary_data) {
  const auto service = make(R"({"metadata": {"name": "kube-dns"}})");
  EXPECT_EQ(coredns_warning_count(service, R"({"binaryData": {"a.server": "6Q=="}})"), 1U);
}

} // namespace
} // namespace troupe::policies::admission
