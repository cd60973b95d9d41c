#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_document_view, reads_json_as_declared) {
  expect_true({
      "self.ratio / 4.0 == 0.5 && self.data == b'hi' && self.period == duration('48h')",
      "self.since == timestamp('2024-02-29T12:14:15.5Z') && self.day == timestamp('2024-03-01T00:00:00Z')",
      "self.__namespace__ == self.namespace && self.a__dash__b__dot__c__slash__d == 7",
      "!has(self.nothing) && !has(self.text) && has(anything.none) && !absent.hasValue()",
  });
  expect_outcomes({
      {"self.nothing", "no such key: nothing"},
      {"self.wrong", "invalid data, expected int, got string"},
  });
}

TEST(cel_document_view, writes_values_as_json) {
  expect_outcomes({
      {"self.ports[0]", R"({"name":"http","port-number":80})"},
      {"[dyn(self.since), dyn(duration('1.5m')), dyn(b'hi'), dyn(absent), dyn(cidr('::1/64'))]",
       R"(["2024-02-29T12:14:15.5Z","90s","aGk=",null,"::1/64"])"},
  });
}

} // namespace troupe::policies::cel::examples
