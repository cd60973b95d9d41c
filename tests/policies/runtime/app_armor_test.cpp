#include "policies/runtime/app_armor.hpp"
#include <gtest/gtest.h>
#include <string>

namespace troupe::policies::oci {
namespace {

TEST(app_armor, a_profile_is_found_by_its_whole_name) {
  constexpr std::string_view loaded = "/usr/bin/man (enforce)\nteam web (complain)\ntroupe-default (enforce)\n";
  EXPECT_TRUE(has_app_armor_profile(loaded, "troupe-default"));
  EXPECT_TRUE(has_app_armor_profile(loaded, "team web"));
  EXPECT_FALSE(has_app_armor_profile(loaded, "team"));
  EXPECT_FALSE(has_app_armor_profile("", "troupe-default"));
}

TEST(app_armor, the_default_profile_has_the_name_under_which_it_is_asked_for) {
  auto begin = "profile " + std::string(default_app_armor) + " ";
  EXPECT_TRUE(default_app_armor_text().starts_with(begin));
}

TEST(app_armor, a_container_without_a_profile_gets_the_default_where_the_node_can_load_it) {
  EXPECT_EQ(app_armor_profile_for({}, true, true).value(), default_app_armor);
  EXPECT_EQ(app_armor_profile_for({}, true, false).value(), "");
  EXPECT_EQ(app_armor_profile_for({}, false, false).value(), "");
  EXPECT_EQ(app_armor_profile_for({.privileged = true}, true, true).value(), "");
  EXPECT_EQ(app_armor_profile_for({.app_armor = "unconfined"}, true, true).value(), "");
  EXPECT_EQ(app_armor_profile_for({.app_armor = "runtime/default"}, true, false).value(), default_app_armor);
  EXPECT_EQ(app_armor_profile_for({.privileged = true, .app_armor = "localhost/web"}, true, true).value(), "web");
  EXPECT_FALSE(app_armor_profile_for({.app_armor = "runtime/default"}, false, false));
}

} // namespace
} // namespace troupe::policies::oci
