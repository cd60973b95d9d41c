#include "policies/framework/helm_types.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::helm {

TEST(HelmTypes, OnlyLabeledDefinitionsAreOurs) {
  auto definition = definitions().back();
  EXPECT_TRUE(is_own_definition(*api::object::make(definition)));
  api::erase_at(definition, {"metadata", "labels"});
  EXPECT_FALSE(is_own_definition(*api::object::make(definition)));
  EXPECT_TRUE(is_spec_field(charts_type, "set"));
  EXPECT_FALSE(is_spec_field(configs_type, "set"));
  EXPECT_FALSE(is_spec_field(charts_type, "valueContent"));
}

} // namespace troupe::policies::helm
