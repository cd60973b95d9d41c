#include "tools/chaos/report/report.hpp"
#include <gtest/gtest.h>

namespace troupe::tools::chaos {
namespace {

TEST(operation, is_a_line_that_others_can_judge) {
  operation write{.client = 3, .key = "register-1", .token = "t-1", .after = 5, .call_ms = 10};
  EXPECT_EQ(line_of(write), R"({"client":3,"key":"register-1","operation":"write","field":"value-3","token":"t-1",)"
                            R"("ifRevision":5,"callMs":10,"returnMs":null,"result":"unknown"})");
  write.after = 0;
  write.return_ms = 12;
  write.result = operation::outcome::done;
  write.revision = 7;
  EXPECT_EQ(line_of(write), R"({"client":3,"key":"register-1","operation":"write","field":"value-3","token":"t-1",)"
                            R"("callMs":10,"returnMs":12,"result":"done","revision":7})");
  operation read{.client = 0, .key = "register-1", .call_ms = 12, .return_ms = 13};
  read.result = operation::outcome::done;
  read.revision = 7;
  read.data = {{"value-3", "t-1"}};
  EXPECT_EQ(line_of(read), R"({"client":0,"key":"register-1","operation":"read","callMs":12,"returnMs":13,)"
                           R"("result":"done","revision":7,"data":{"value-3":"t-1"}})");
}

} // namespace
} // namespace troupe::tools::chaos
