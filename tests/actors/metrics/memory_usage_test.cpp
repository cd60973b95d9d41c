#include "actors/framework/metrics/process.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::metrics {
namespace {

TEST(memory_usage, the_parts_add_up_to_the_resident_memory) {
  const memory_usage usage{1000, 600, 500, {{"cache", "pods", 100}, {"history", "pods", 20}, {"cache", "", 3}}};
  const auto result = memory_document(usage, nullptr);
  EXPECT_EQ(result.at("fileBytes"), 400);
  EXPECT_EQ(result.at("overheadBytes"), 100);
  EXPECT_EQ(result.at("unattributedBytes"), 377);
  EXPECT_EQ(result.at("owners"), api::json::parse(R"([{"name":"cache","bytes":103},{"name":"history","bytes":20}])"));
  EXPECT_EQ(result.at("types"), api::json::parse(R"([{"name":"pods","bytes":120}])"));
  EXPECT_THAT(memory_page(usage), testing::HasSubstr(R"(_owner_bytes{owner="history",resource="pods"} 20)"));
}

TEST(memory_usage, omits_values_that_cannot_be_measured) {
  EXPECT_FALSE(memory_document({.resident = 2, .anonymous = 1}, nullptr).contains("unattributedBytes"));
  EXPECT_EQ(memory_page({}), "");
}

} // namespace
} // namespace troupe::actors::metrics
