#include "policies/proxy/interface/routing_table.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::http_routes {
namespace {

TEST(field_name, a_route_cannot_name_the_hop_counter) {
  EXPECT_TRUE(is_field_name("X-Troupe-User"));
  EXPECT_FALSE(is_field_name("X-Troupe-Hop"));
  EXPECT_FALSE(is_field_name("x-troupe-hop"));
}

TEST(routing_table, a_path_has_one_spelling) {
  EXPECT_EQ(match_of("", "/a/", path_match::segments).path, "/a");
  EXPECT_EQ(match_of("", "/", path_match::segments).path, "");
  EXPECT_EQ(match_of("", "/a/", path_match::exact).path, "/a/");
  EXPECT_EQ(match_of("", "/ä b\n#%20", path_match::text).path, "/%C3%A4%20b%0A%23%20");
}

TEST(routing_table, hosts_are_names_or_wildcards) {
  for (auto* good : {"a", "a-1.example", "*.example"})
    EXPECT_TRUE(is_host(good)) << good;
  for (auto* bad : {"", "*", "*.", "a.*.b", "A", "a b", "a\nb", "!a", "a:80"})
    EXPECT_FALSE(is_host(bad)) << bad;
}

} // namespace
} // namespace troupe::policies::http_routes
