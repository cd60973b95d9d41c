#include "tests/policies/proxy/ingress/objects.hpp"

namespace troupe::policies::ingress {
namespace {

TEST(served, only_ingresses_of_our_classes_are) {
  auto of_class = [](const std::string& name) {
    return named("a/i", R"("spec": {"ingressClassName": ")" + name + "\"}");
  };
  EXPECT_TRUE(is_served(*of_class("troupe"), both_classes(false)));
  EXPECT_FALSE(is_served(*of_class("other"), both_classes()));
  EXPECT_FALSE(is_served(*of_class("unknown"), both_classes()));
  EXPECT_TRUE(is_served(*named("a/i", R"("spec": {})"), both_classes()));
  EXPECT_FALSE(is_served(*named("a/i", R"("spec": {})"), both_classes(false)));
  EXPECT_FALSE(is_served(*named("a/i", R"("spec": {})", R"("annotations": {"kubernetes.io/ingress.class": "other"})"),
                         both_classes()));
}

TEST(served, a_copy_has_the_pairs_that_it_names_and_nothing_else_of_secrets) {
  auto secrets = table_of({named("a/tls", R"("data": {"tls.crt": "C", "tls.key": "K", "password": "private"})"),
                           named("a/unused", R"("data": {"tls.key": "private"})"),
                           named("b/elsewhere", R"("data": {"tls.key": "private"})")});
  auto ingress = named("a/i", R"("spec": {"tls": [{"secretName": "tls"}, {"secretName": "elsewhere"}]})");
  auto copy = served_copy(*ingress, both_classes(), secrets).value();
  EXPECT_EQ(api::json::serialize(copy["secrets"]), R"({"tls":{"tls.crt":"C","tls.key":"K"}})");
  EXPECT_FALSE(served_copy(*ingress, both_classes(false), secrets));
}

} // namespace
} // namespace troupe::policies::ingress
