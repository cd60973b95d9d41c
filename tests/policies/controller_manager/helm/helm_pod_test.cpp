#include "policies/api/cli/text.hpp"
#include "policies/controller_manager/helm/helm_chart.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::helm {

TEST(HelmPod, ValuesKeepTheirTypesAndOrder) {
  const auto chart = controllers::object(
      "{'metadata':{'name':'a'},'spec':{'valuesContent':'a','set':{'a':1,'b':'true','c':'1,$(NAME)'}}}");
  const auto pod = pod_for(*chart, controllers::document("{'valuesContent':'b'}"), "account", nullptr);
  EXPECT_EQ(pod.files, controllers::document("{'values-000000.yaml':'YQ==','values-000001.yaml':'Yg=='}"));
  const auto command = kubectl::view(pod.spec.at("containers")).item(0)["command"].texts();
  EXPECT_EQ(kubectl::words(command.end() - 3, command.end()),
            (kubectl::words{"--set-json=a=1", "--set=b=true", "--set-string=c=1\\,$$(NAME)"}));
}

TEST(HelmPod, UninstallingNeedsNoSecretOfTheUser) {
  const auto chart = controllers::object(
      "{'metadata':{'name':'a','deletionTimestamp':'2024-01-01T00:00:00Z'},'spec':{'authSecret':{'name':'gone'}}}");
  EXPECT_FALSE(kubectl::has(api::json::serialize(pod_for(*chart, {}, "account", nullptr).spec), "gone"));
}

} // namespace troupe::policies::helm
