#include "policies/api/cli/failure.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlFailure, IsToldByWhereItCameFrom) {
  EXPECT_EQ(failure("no").told(), "error: no\n");
  EXPECT_EQ(failure("no").told(false), "no\n");
  EXPECT_EQ(failure::verbatim("").told(), "");
  EXPECT_EQ(
      failure::of_answer(409, R"({"kind":"Status","reason":"Conflict","message":"m"})").during("creating", "f").told(),
      "Error from server (Conflict): error when creating \"f\": m\n");
  EXPECT_EQ(failure::of_answer(404, "<html>").told(),
            "Error from server (NotFound): the server could not find the requested resource\n");
}

TEST(KubectlFailure, ListsTheCausesOfAnInvalidObject) {
  const auto* body = R"({"kind":"Status","reason":"Invalid","details":{"kind":"Pod","name":"a",
    "causes":[{"field":"x","message":"1"},{"field":"y","message":"2"},{"field":"x","message":"1"}]}})";
  EXPECT_EQ(failure::of_answer(422, body).told(), "The Pod \"a\" is invalid: \n* x: 1\n* y: 2\n");
}

} // namespace
} // namespace troupe::policies::kubectl
