#include "policies/api/documents/fault.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::documents {
namespace {

TEST(fault, has_file_place_cause_and_advice_as_far_as_they_are_known) {
  const fault whole{"there is no setting colour", "did you mean color?", {3, 1}};
  EXPECT_EQ(whole.text("a.yaml"), "a.yaml: line 3, column 1: there is no setting colour; did you mean color?");
  EXPECT_EQ(whole.text(), "line 3, column 1: there is no setting colour; did you mean color?");
  EXPECT_EQ((fault{"it is empty", {}}).text("a.yaml"), "a.yaml: it is empty");
}

} // namespace
} // namespace troupe::policies::documents
