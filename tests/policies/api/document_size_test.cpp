#include "policies/api/document_text.hpp"
#include "policies/api/object.hpp"
#include <gtest/gtest.h>

namespace troupe::api {

TEST(document_size_test, a_built_object_has_the_size_of_a_parsed_one) {
  const std::string input = R"({"metadata":{"name":"a"},"b":[1,-20,{},[],true,null]})";
  EXPECT_EQ(value_size(json::parse(input)), std::ssize(input));
  EXPECT_EQ(object::make(json::parse(input).as_object())->text_bytes(), object::parse(input)->text_bytes());
}

} // namespace troupe::api
