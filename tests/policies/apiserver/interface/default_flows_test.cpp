#include "policies/apiserver/interface/default_flows.hpp"
#include "tests/policies/apiserver/registry/by_name.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::flow_control {

TEST(default_flows, are_valid_and_have_their_defaults_so_that_none_is_written_twice) {
  for (auto& all : {default_levels(), default_schemas()})
    for (auto& each : all) {
      const api::group_version_kind kind{schemas_type.group, "v1", std::string(api::string_at(each, {"kind"}))};
      auto stored = each;
      defaulting::set_defaults(kind, stored);
      EXPECT_EQ(stored, each);
      EXPECT_TRUE(validation::validate_create(kind, stored).empty()) << each;
    }
}

} // namespace troupe::policies::flow_control
