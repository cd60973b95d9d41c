#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_network_functions, know_addresses_and_ranges) {
  expect_true({
      "ip('127.0.0.9').isLoopback() && ip('fe80::1').isLinkLocalUnicast() && "
      "ip('ff02::1').isLinkLocalMulticast()",
      "ip('10.0.0.1').isGlobalUnicast() && ip('::').family() == 6 && !ip.isCanonical('::A')",
      "cidr('10.1.0.0/15').containsIP('10.0.0.1') && !cidr('10.0.0.0/16').containsCIDR('10.0.0.0/8')",
      "!cidr('::/0').containsIP(ip('1.2.3.4')) && cidr('10.1.2.3/20').masked() == cidr('10.1.0.0/20')",
  });
}

TEST(cel_network_functions, take_urls_apart) {
  expect_outcomes({
      {"[url('HTTPS://u@[::1]:80/a b#f')].map(u, [u.getScheme(), u.getHost(), u.getHostname(), u.getPort(), "
       "u.getEscapedPath()])",
       R"([["https","[::1]:80","::1","80","/a%20b"]])"},
      {"url('/?k=a+b&k=%41&e').getQuery()", R"({"e":[""],"k":["a b","A"]})"},
      {"url('x')", R"(URL parse error during conversion from string: parse "x": invalid URI for request)"},
  });
}

} // namespace troupe::policies::cel::examples
