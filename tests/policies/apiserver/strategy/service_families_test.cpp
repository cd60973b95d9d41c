#include "policies/apiserver/strategy/service_allocator.hpp"
#include <cstring>
#include <gtest/gtest.h>

namespace troupe::policies::strategy {
namespace {

constexpr std::string_view ipv4_only = "10.96.0.0/30", ipv6_first = "fd00::/126,10.96.0.0/30";

/// Overwrites released memory, so that a reference into a reallocated object gives wrong results with any allocator.
class poisoning_resource : public boost::container::pmr::memory_resource {
  void* do_allocate(std::size_t size, std::size_t alignment) override { return blocks_.allocate(size, alignment); }
  void do_deallocate(void* block, std::size_t size, std::size_t) override { std::memset(block, 0xA5, size); }
  [[nodiscard]] bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }

  api::json::monotonic_resource blocks_;
};

/// Allocates a Service, and returns its spec or the error.
std::string allocated_spec(std::string_view cidrs, const std::string& spec, const std::string& old_spec = {}) {
  const auto service_of = [](const std::string& text) { return api::json::object{{"spec", api::json::parse(text)}}; };
  poisoning_resource memory;
  api::json::object body(service_of(spec), &memory);
  const auto old = service_of(old_spec.empty() ? "{}" : old_spec);
  const auto network = service_network::parse(cidrs).value_or(service_network{});
  const auto done = allocate_service(body, old_spec.empty() ? nullptr : &old, {}, network, [] { return 0U; });
  if (!done) return done.error().message;
  api::json::object out;
  for (const auto* name : {"ipFamilyPolicy", "ipFamilies", "clusterIP", "clusterIPs"})
    out[name] = body["spec"].as_object()[name];
  return api::json::serialize(out);
}

constexpr auto prefers_both =
    R"({"ipFamilyPolicy":"PreferDualStack","ipFamilies":["IPv6","IPv4"],"clusterIP":"fd00::1",)"
    R"("clusterIPs":["fd00::1","10.96.0.1"]})";
constexpr auto single_ipv6 =
    R"({"ipFamilyPolicy":"SingleStack","ipFamilies":["IPv6"],"clusterIP":"fd00::1","clusterIPs":["fd00::1"]})";

TEST(service_families, the_policy_decides_how_many_addresses_a_service_gets) {
  EXPECT_EQ(allocated_spec(ipv6_first, "{}"), single_ipv6);
  EXPECT_EQ(allocated_spec(ipv6_first, R"({"ipFamilyPolicy":"PreferDualStack"})"), prefers_both);
  EXPECT_EQ(allocated_spec(ipv6_first, R"({"ipFamilyPolicy":"RequireDualStack","clusterIP":"10.96.0.2"})"),
            R"({"ipFamilyPolicy":"RequireDualStack","ipFamilies":["IPv4","IPv6"],"clusterIP":"10.96.0.2",)"
            R"("clusterIPs":["10.96.0.2","fd00::1"]})");
}

TEST(service_families, an_update_adds_or_releases_the_secondary_address) {
  EXPECT_EQ(allocated_spec(ipv6_first, R"({"ipFamilyPolicy":"PreferDualStack"})", single_ipv6), prefers_both);
  EXPECT_EQ(allocated_spec(ipv6_first, R"({"ipFamilyPolicy":"SingleStack"})", prefers_both), single_ipv6);
  EXPECT_EQ(allocated_spec(ipv6_first, R"({"clusterIP":"fd00::1"})", prefers_both), prefers_both);
}

TEST(service_families, a_service_from_before_the_second_family_keeps_one_address) {
  const auto before = allocated_spec("fd00::/126", R"({"ipFamilyPolicy":"PreferDualStack"})");
  EXPECT_EQ(allocated_spec(ipv6_first, before, before), before);
}

TEST(service_families, the_result_does_not_depend_on_when_the_spec_is_reallocated) {
  std::string padding;
  for (int count = 0; count < 12; ++count) {
    const auto head = "{" + padding + R"("ipFamilyPolicy":"PreferDualStack")";
    EXPECT_EQ(allocated_spec(ipv6_first, head + R"(,"clusterIPs":["fd00::1","10.96.0.1"]})"), prefers_both) << count;
    EXPECT_EQ(allocated_spec(ipv6_first, head + "}", single_ipv6), prefers_both) << count;
    padding += "\"field" + std::to_string(count) + "\":0,";
  }
}

TEST(service_families, errors_name_the_cause) {
  struct row {
    std::string_view cidrs;
    std::string spec, old, error;
  };
  const std::vector<row> rows{
      {ipv4_only, R"({"ipFamilyPolicy":"RequireDualStack"})", "", "not configured for dual-stack services"},
      {ipv4_only, R"({"ipFamilies":["IPv6"]})", "", "not configured on this cluster"},
      {ipv4_only, R"({"clusterIP":"fd00::1"})", "", "IPv6 is not configured on this cluster"},
      {ipv6_first, R"({"ipFamilies":["IPv4","IPv6"]})", "", "when multiple IP families are specified"},
      {ipv6_first, R"({"clusterIP":"fd01::1"})", "", "The range of valid IPs is fd00::/126"},
      {ipv6_first, R"({"ipFamilies":["IPv6"]})", prefers_both, "to release the secondary IP family"}};
  for (const auto& each : rows)
    EXPECT_TRUE(allocated_spec(each.cidrs, each.spec, each.old).ends_with(each.error)) << each.spec;
}

} // namespace
} // namespace troupe::policies::strategy
