#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_time_text, is_read_and_written_as_by_go) {
  expect_outcomes({
      {"[string(duration('1h0.5s')), string(duration('-1.5us')), string(duration('0'))]",
       R"(["3600.5s","-0.0000015s","0s"])"},
      {"string(timestamp('0001-01-01T01:00:00.000000001+01:00'))", R"("0001-01-01T00:00:00.000000001Z")"},
      {"duration('2562048' + 'h')", "type conversion error from 'string' to 'google.protobuf.Duration'"},
      {"timestamp('2023-02-29' + 'T00:00:00Z')", "type conversion error from 'string' to 'google.protobuf.Timestamp'"},
  });
}

} // namespace troupe::policies::cel::examples
