#include "policies/controller_manager/common/controller_revisions.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

TEST(template_hash, is_stable_and_keeps_the_legacy_hash_of_existing_pods) {
  const auto body = document("{'metadata':{'labels':{'a':'b'}},'spec':{'containers':[{'name':'c','image':'i'}]}}");
  const auto with_pod = [&](const std::string& label) {
    return template_hash(body, std::nullopt, std::vector{object("{'metadata':{'labels':{" + label + "}}}")});
  };
  EXPECT_EQ(with_pod("'pod-template-hash':'other'"), "697c448775");
  EXPECT_EQ(with_pod("'pod-template-hash':'4h545rtksh'"), "4h545rtksh");
  EXPECT_EQ(with_pod("'controller-revision-hash':'web-4h545rtksh'"), "4h545rtksh");
}

TEST(template_hash, has_the_format_that_log_collectors_match) {
  for (int collisions = 0; collisions < 100; ++collisions) {
    const auto hash = template_hash(document("{'spec':{}}"), collisions);
    EXPECT_EQ(hash.size(), 10u);
    EXPECT_EQ(hash.find_first_not_of("456789bcdf"), std::string::npos) << hash;
  }
}

TEST(template_hash, a_long_owner_name_is_shortened) {
  EXPECT_EQ(name_with_hash("web", "45"), "web-45");
  EXPECT_EQ(name_with_hash(std::string(253, 'a'), "45"), std::string(250, 'a') + "-45");
  EXPECT_EQ(name_with_hash(std::string(249, 'a') + ".bc", "45"), std::string(249, 'a') + "-45");
}

TEST(template_hash, ignores_order_emptiness_and_its_own_label) {
  auto plain = template_hash(document("{'metadata':{'labels':{'a':'b','c':'d'}},'spec':{'x':1}}"), std::nullopt);
  EXPECT_EQ(
      template_hash(document("{'spec':{'x':1,'y':[]},'metadata':{'creationTimestamp':null,'labels':{'c':'d','a':'b',"
                             "'pod-template-hash':'z'}}}"),
                    std::nullopt),
      plain);
  EXPECT_NE(template_hash(document("{'metadata':{'labels':{'a':'b','c':'d'}},'spec':{'x':2}}"), std::nullopt), plain);
}

TEST(template_hash, collisions_give_other_names) {
  auto body = document("{'spec':{}}");
  EXPECT_NE(template_hash(body, 1), template_hash(body, std::nullopt));
  EXPECT_NE(template_hash(body, 1), template_hash(body, 2));
}

TEST(template_hash, templates_are_compared_without_the_label) {
  EXPECT_TRUE(same_template(document("{'metadata':{'labels':{'a':'b'}}}"),
                            document("{'metadata':{'labels':{'a':'b','pod-template-hash':'z'}}}")));
  EXPECT_FALSE(same_template(document("{'metadata':{'labels':{'a':'b'}}}"), document("{}")));
}

} // namespace

} // namespace troupe::policies::controllers
