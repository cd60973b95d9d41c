#include "policies/kubelet/images/image_access.hpp"
#include "policies/text/base64.hpp"
#include "tests/policies/kubelet/builders.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::node {
namespace {

api::object_ptr secret_with(std::string_view name, std::string_view config,
                            std::string_view member = ".dockerconfigjson") {
  return api::object::make({{"metadata", {{"name", name}, {"namespace", "n"}, {"uid", fmt::format("u-{}", name)}}},
                            {"data", {{member, text::encode_base64(config)}}}});
}

TEST(pull_secret, the_most_exact_place_of_all_secrets_comes_first) {
  auto a = secret_with("a", R"({"auths":{"reg.test":{"username":"u","password":"p"}}})");
  auto b = secret_with("b", R"({"reg.test/team":{"username":"t","password":"q"}})", ".dockercfg");
  auto c = secret_with("c", "no json");
  std::vector<const api::object*> all{&*a, &*b, &*c};
  auto found = pull_logins(all, "reg.test/team/x:1");
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[0].user + ":" + found[0].password + " " + found[0].ns + "/" + found[0].name + " " + found[0].uid,
            "t:q n/b u-b");
  EXPECT_EQ(found[1].name, "a");
  EXPECT_TRUE(pull_logins(all, "busybox").empty());
}

TEST(pull_secret, only_secrets_that_the_pod_names_for_it_count) {
  auto pod = make_pod(R"({"imagePullSecrets":[{"name":"a"},{},{"name":"b"}],
      "volumes":[{"name":"v","secret":{"secretName":"c"}}]})");
  EXPECT_EQ(pull_secret_names(*pod), (std::vector<std::string>{"a", "b"}));
}

} // namespace
} // namespace troupe::policies::node
