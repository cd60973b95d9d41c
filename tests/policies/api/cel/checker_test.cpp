#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_checker, tells_what_does_not_fit) {
  expect_outcomes({
      {"self.x", "1:5: undefined field 'x'"},
      {"has(self.x)", "1:4: undefined field 'x'"},
      {"self.name + 1", "1:11: found no matching overload for '_+_' applied to '(string, int)'"},
      {"self.replicas == 3.0", "1:15: found no matching overload for '_==_' applied to '(int, double)'"},
      {"self.numbers.contains(1)", "1:22: found no matching overload for 'contains' applied to 'list(int).(int)'"},
      {"true ? 1 : 'a'", "1:6: found no matching overload for '_?_:_' applied to '(bool, int, string)'"},
      {"self.name.x", "1:10: type 'string' does not support field selection"},
      {"true && 1", "1:9: expected type 'bool' but found 'int'"},
      {"nothing(1)", "1:8: undeclared reference to 'nothing' (in container '')"},
      {"1.all(x, true)",
       "1:1: expression of type 'int' cannot be range of a comprehension (must be list, map, or dynamic)"},
  });
}

TEST(cel_checker, constructs_declared_and_open_objects) {
  const options how{.object_types = {object_type("Patch", {{"op", string_type()}, {"a-b", int_type()}})},
                    .open_types = {"Object"}};
  expect_outcomes({{"Patch{op: 'add'}.op", R"("add")"},
                   {"Object{spec: Object.spec{n: 1, ?m: absent}}", R"({"spec":{"n":1}})"},
                   {"Patch{a__dash__b: 1}.a__dash__b", "1"},
                   {"Patch{op: 1}", "1:9: expected type of field 'op' is 'string' but provided type is 'int'"},
                   {"Patch{to: 1}", "1:9: undefined field 'to'"},
                   {"Other{}", "1:6: undeclared reference to 'Other' (in container '')"}},
                  how);
}

} // namespace troupe::policies::cel::examples
