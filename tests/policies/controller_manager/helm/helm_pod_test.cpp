#include "policies/api/cli/text.hpp"
#include "policies/controller_manager/helm/helm_chart.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::helm {

TEST(HelmPod, ValuesKeepTheirTypesAndOrder) {
  const auto chart = controllers::object(
      "{'metadata':{'name':'a'},'spec':{'valuesContent':'a','set':{'b':'true','a':1,'c':'1,$(NAME)'}}}");
  const auto pod = pod_for(*chart, controllers::document("{'valuesContent':'b'}"), "account", nullptr);
  EXPECT_EQ(pod.files, controllers::document("{'values-000000.yaml':'YQ==','values-000001.yaml':'Yg=='}"));
  const auto command = kubectl::view(pod.spec.at("containers")).item(0)["command"].texts();
  EXPECT_EQ(kubectl::words(command.end() - 3, command.end()),
            (kubectl::words{"--set=a=1", "--set=b=true", "--set-string=c=1\\,$$(NAME)"}));
}

TEST(HelmPod, CommasAreEscapedOnce) {
  auto body = controllers::document("{'metadata':{'name':'a'}}");
  api::set_at(body, {"spec", "set", "a"}, R"(1,2\,3\\,4)");
  const auto pod = pod_for(*api::object::make(body), {}, "account", nullptr);
  const std::string expected = R"(--set-string=a=1\,2\,3\\\,4)";
  EXPECT_EQ(kubectl::view(pod.spec.at("containers")).item(0)["command"].texts().back(), expected);
}

TEST(HelmPod, UninstallingNeedsNoSecretOfTheUser) {
  const auto chart = controllers::object(
      "{'metadata':{'name':'a','deletionTimestamp':'2024-01-01T00:00:00Z'},'spec':{'authSecret':{'name':'gone'}}}");
  EXPECT_FALSE(kubectl::has(api::json::serialize(pod_for(*chart, {}, "account", nullptr).spec), "gone"));
}

} // namespace troupe::policies::helm
