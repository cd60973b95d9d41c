#include "policies/api/object_pool.hpp"
#include "policies/api/partial_object.hpp"
#include <gtest/gtest.h>

namespace troupe::api {
namespace {

TEST(partial_object, has_only_the_fields_that_selectors_and_controllers_need) {
  const auto whole = object::parse(R"({"kind":"Secret","apiVersion":"v1","type":"t","data":{"k":"dg=="},
      "metadata":{"name":"s","labels":{"a":"b"},"annotations":{"c":"d"},"managedFields":[{}]}})",
                                   7);
  const auto expected = json::parse(R"({"kind":"Secret","apiVersion":"v1","type":"t",
      "metadata":{"name":"s","labels":{"a":"b"},"resourceVersion":"7"}})");
  object_pool sharing, plain(false);
  for (const auto& partial : {partial_copy(*whole), partial_copy(*whole, &sharing), partial_copy(*whole, &plain)}) {
    EXPECT_EQ(partial->resident_fields(), expected.as_object());
    EXPECT_EQ(partial->revision(), 7);
    EXPECT_EQ(partial->text_bytes(), whole->text_bytes());
    EXPECT_THROW(std::ignore = partial->encoded(), std::logic_error);
  }
}

} // namespace
} // namespace troupe::api
