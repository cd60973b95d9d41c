#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_network_address, is_read_strictly_and_written_canonically) {
  expect_true({
      "['1.2.3', '01.2.3.4', '1.2.3.256', ':::', '1::2::3', '::ffff:1.2.3.4', 'fe80::1%eth0', ''].all(a, "
      "!isIP(a))",
      "!isCIDR('10.0.0.0/33') && !isCIDR('10.0.0.0') && isCIDR('::/128')",
      "isURL('/path') && isURL('mailto:a@b') && !isURL('../path') && !isURL('https://a:b:c/') && !isURL('/%zz')",
  });
  expect_outcomes({
      {"['1:0:0:2:0:0:0:A', '::', '1:0:2:3:4:5:6:7', '::1.2.3.4'].map(a, string(ip(a)))",
       R"(["1:0:0:2::a","::","1:0:2:3:4:5:6:7","::102:304"])"},
  });
}

} // namespace troupe::policies::cel::examples
