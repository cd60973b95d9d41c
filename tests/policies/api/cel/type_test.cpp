#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_type, escapes_names_of_properties) {
  EXPECT_EQ(escape_name("a__b-c").value_or(""), "a__underscores__b__dash__c");
  EXPECT_EQ(escape_name("if").value_or(""), "__if__");
  for (const char* name : {"", "1st", "a b"})
    EXPECT_FALSE(escape_name(name)) << name;
}

} // namespace troupe::policies::cel::examples
