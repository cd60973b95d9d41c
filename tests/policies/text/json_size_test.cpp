#include "policies/text/json_size.hpp"
#include <boost/json/parse.hpp>
#include <gtest/gtest.h>

namespace troupe::text {
namespace {

TEST(json_size, counts_values_but_not_the_content_of_strings) {
  EXPECT_EQ(count_json_values(R"({"a":[1,"",null],"b":true})"), 6U);
  EXPECT_EQ(count_json_values(R"(["a,[{\",\\",1])"), 3U);
  EXPECT_EQ(count_json_values(R"("unterminated\)"), 1U);
}

TEST(json_size, an_object_in_a_list_weighs_more) {
  EXPECT_EQ(json_weight(boost::json::parse(R"({"a":{"b":[1,2]}})").as_object()), 5U);
  EXPECT_EQ(json_weight(boost::json::parse(R"({"a":[{},{"b":1}]})").as_object()), 21U);
}

} // namespace
} // namespace troupe::text
