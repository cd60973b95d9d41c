#include "policies/diagnostics/inspector/memory_report.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

std::string memory_text_of(std::string_view node, std::size_t rows = 0) {
  return memory_text(api::json::parse(node).as_object(), rows);
}

TEST(memory_report, lists_the_largest_types_and_sums_the_others) {
  const auto* const node = R"({"name":"a","unattributedBytes":7,"owners":[{"name":"store","bytes":5}],"types":[
    {"name":"nodes","bytes":10},{"name":"pods","bytes":300},{"name":"secrets","bytes":20},{"name":"x","bytes":0}]})";
  EXPECT_THAT(memory_text_of(node, 1), testing::ContainsRegex("MEMORY\npods +300B\n.2 more. +30B\n$"));
  EXPECT_THAT(memory_text_of(node), testing::ContainsRegex("pods +300B\nsecrets +20B\nnodes +10B\n$"));
  EXPECT_THAT(memory_text_of(node), testing::ContainsRegex("store +5B\n.unattributed heap. +7B\n"));
}

TEST(memory_report, does_not_show_missing_or_inconsistent_values_as_zero) {
  const auto shown = memory_text_of(R"({"name":"a","owners":[],"heapBytes":9,"unattributedBytes":-1})");
  EXPECT_THAT(shown, testing::HasSubstr("Resident: unknown"));
  EXPECT_THAT(shown, testing::HasSubstr("estimates exceed the heap, which is 9B"));
  EXPECT_EQ(memory_text_of(R"({"name":"a","error":"timeout"})"), "The memory of a is unknown: timeout\n");
}

TEST(memory_report, prints_no_escape_sequences) {
  const auto shown = memory_text_of(R"({"name":"\u001b[2J","owners":[{"name":"\u001b[2J","bytes":1}]})");
  EXPECT_EQ(shown.find('\x1b'), std::string::npos);
}

} // namespace
} // namespace troupe::policies::inspection
