#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/apiserver/strategy/service_allocator.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::strategy {
namespace {

TEST(service_ranges, addresses_come_from_ready_ranges_and_are_nobody_elses) {
  auto object_of = [](std::string_view text) { return api::object::make(api::json::parse(text).as_object()); };
  const std::vector<api::object_ptr> ranges{
      object_of(R"({"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"},"spec":{"cidrs":["10.1.0.0/24"]}})"),
      object_of(R"({"spec":{"cidrs":["10.2.0.0/24"]},"status":{"conditions":[{"type":"Ready","status":"False"}]}})"),
      object_of(R"({"spec":{"cidrs":["fd00::/112","10.3.0.0/30"]}})")};
  service_allocations held;
  hold_address(held, *object_of(R"({"metadata":{"name":"10.3.0.1"}})"));
  for (const auto* address : {"10.4.0.1", "10.4.0.2"}) // The default range is full.
    hold_address(held, *object_of(R"({"metadata":{"name":")" + std::string(address) + "\"}}"));
  auto given = [&](std::string_view wanted) -> std::string {
    api::json::object body;
    api::set_at(body, {"spec", "clusterIP"}, api::json::value(wanted));
    const auto network = with_ranges({.cidrs = {{0x0a040000, 30}}}, ranges);
    const auto done = allocate_service(body, nullptr, held, network, [] { return std::uint64_t{0}; });
    if (!done) return done.error().message.find("valid range") == std::string::npos ? "refused" : "in no range";
    held.add(body);
    return std::string(api::string_at(body, {"spec", "clusterIP"}));
  };
  EXPECT_EQ(given("10.1.0.9"), "in no range");
  EXPECT_EQ(given("10.2.0.9"), "in no range");
  EXPECT_EQ(given("10.3.0.1"), "refused");
  EXPECT_EQ(given(""), "10.3.0.2");
  EXPECT_EQ(given(""), "refused");
}

} // namespace
} // namespace troupe::policies::strategy
