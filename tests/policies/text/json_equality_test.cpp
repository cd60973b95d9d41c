#include "policies/text/json_equality.hpp"
#include <gtest/gtest.h>

namespace troupe::text {
namespace {

namespace json = boost::json;

struct counting_resource final : json::memory_resource {
  std::size_t allocations = 0;

  void* do_allocate(std::size_t bytes, std::size_t) override { return ++allocations, ::operator new(bytes); }
  void do_deallocate(void* block, std::size_t, std::size_t) override { ::operator delete(block); }
  bool do_is_equal(const json::memory_resource& other) const noexcept override { return this == &other; }
};

TEST(json_equality, allocates_nothing) {
  counting_resource memory;
  constexpr auto document = R"({"a":[{"b":{"c":"a string that is not stored inline"}}]})";
  const auto a = json::parse(document, &memory), b = json::parse(document, &memory);
  memory.allocations = 0;
  EXPECT_TRUE(equal_json(a, b));
  EXPECT_TRUE(equal_json(a.as_object(), b.as_object()));
  EXPECT_TRUE(equal_json(a.at("a").as_array(), b.at("a").as_array()));
  EXPECT_EQ(memory.allocations, 0U);
}

TEST(json_equality, distinguishes_kinds_and_values) {
  const auto values = json::parse(R"([null, false, true, 0, 1, -1, 18446744073709551615, 18446744073709551614, 1.0, 1.5,
      "", "1", "2", [], [1], [1,2], [2,1], {}, {"a":null}, {"a":1}, {"b":1}, {"a":1,"b":2}, {"b":1,"a":2}, {"a":{}}])");
  for (const auto& a : values.as_array())
    for (const auto& b : values.as_array())
      EXPECT_EQ(equal_json(a, json::value(b)), &a == &b) << a << " and " << b;
}

TEST(json_equality, ignores_the_order_of_members_and_the_type_of_integers) {
  EXPECT_TRUE(equal_json(json::parse(R"({"a":1,"b":2,"c":3})"), json::parse(R"({"c":3,"b":2,"a":1})")));
  EXPECT_TRUE(equal_json(json::value(1U), json::value(1)));
  EXPECT_TRUE(equal_json(json::value(1), json::value(1U)));
}

} // namespace
} // namespace troupe::text
