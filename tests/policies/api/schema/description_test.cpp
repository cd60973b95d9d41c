#include "policies/api/schema/description.hpp"
#include "policies/text/gzip.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::schema {
namespace {

TEST(description, follows_the_types_that_it_is_asked_with) {
  const description d("here:6443");
  const auto& few = registry::shared_builtin();
  auto more = registry::extended({{custom_resources::backups_with("{type: object}")}});
  for (auto path : {"/apis/example.com/v1", "/openapi/v3/apis/example.com/v1"}) {
    EXPECT_FALSE(d.answer(few, path, "application/json")) << path;
    auto found = d.answer(more, path, "application/json");
    ASSERT_TRUE(found) << path;
    const auto body = found->gzipped ? text::gunzip(found->body, SIZE_MAX).value() : found->body;
    EXPECT_NE(body.find("backups"), std::string::npos);
  }
  EXPECT_FALSE(d.answer(few, "/apis/example.com/v1", "application/json"));
  EXPECT_NE(d.answer(few, "/api", "application/json")->body.find("here:6443"), std::string::npos);
  EXPECT_FALSE(d.answer(few, "/version", "application/json"));
}

} // namespace
} // namespace troupe::policies::schema
