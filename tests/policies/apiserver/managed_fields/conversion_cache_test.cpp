#include "policies/apiserver/managed_fields/versions.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::managed_fields {
namespace {

struct conversion_cache_test : testing::Test {
  const schema::registry_ptr types =
      schema::registry::extended({.custom = custom_resources::descriptors_of(custom_resources::backups_definition(
                                      "[{name: v1, served: true, storage: true}, {name: v2}]"))});
  const api::object_ptr live = api::object::make(custom_resources::backup("{a: 1}"));
  conversion_cache cache{types, schema::registry::hold(types, "example.com", "v1", "backups"), live};
};

TEST_F(conversion_cache_test, requests_each_conversion_once_and_identifies_a_pruned_object) {
  EXPECT_FALSE(cache.convert({}, "example.com/v1", "example.com/v2"));
  ASSERT_TRUE(cache.missing());
  EXPECT_EQ(cache.missing()->to->gvk.version, "v2");
  EXPECT_EQ(cache.missing()->input->uid(), "u1");
  const auto converted = custom_resources::backup("{b: 1}", "v2");
  ASSERT_TRUE(cache.provide(api::object::make(converted)));
  EXPECT_EQ(cache.convert({}, "example.com/v1", "example.com/v2").value(), converted);
  EXPECT_FALSE(cache.missing());
}

TEST_F(conversion_cache_test, does_not_convert_to_a_removed_version) {
  EXPECT_EQ(cache.convert(live->body(), "example.com/v1", "example.com/v0").value(), live->body());
}

TEST_F(conversion_cache_test, is_bounded) {
  for (int i = 0; i <= 64; ++i) {
    ASSERT_FALSE(cache.convert(custom_resources::backup(std::to_string(i)), "example.com/v1", "example.com/v2"));
    ASSERT_EQ(cache.provide(live).has_value(), i < 64);
  }
}

} // namespace
} // namespace troupe::policies::managed_fields
