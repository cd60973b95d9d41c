#include "policies/proxy/interface/routing_table.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::http_routes {
namespace {

TEST(route_options, templates_have_only_known_variables) {
  EXPECT_EQ(parse_template("/$12${host}x$http_a_b"),
            (text_template{{"/"}, {"1", true}, {"2"}, {"host", true}, {"x"}, {"http_a_b", true}}));
  for (const auto* input : {"$", "$0", "${host", "$hostname", "$http_", "$(a)"})
    EXPECT_FALSE(parse_template(input)) << input;
}

} // namespace
} // namespace troupe::policies::http_routes
