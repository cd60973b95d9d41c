#include "policies/controller_manager/autoscaler/horizontal_replicas.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::controllers {
namespace {

/// For a target of three pods, of which a and b are ready.
judged_metric judged_from(const std::string& metric, const std::string& items) {
  std::vector<api::object_ptr> pods;
  for (std::string name : {"a", "b", "c"})
    pods.push_back(object("{'metadata':{'name':'" + name +
                          "'},'status':{'phase':'Running','conditions':[{'type':'Ready','status':'" +
                          (name == "c" ? "False" : "True") + "'}]}}"));
  return judge_answer(document(metric), object("{'items':[" + items + "]}"), "d", {3, pods, {}}, 3, {});
}

TEST(horizontal_sources, pods_without_a_figure_count_against_a_change) {
  const std::string hits =
      "{'type':'Pods','pods':{'metric':{'name':'hits'},'target':{'type':'AverageValue','averageValue':'10'}}}";
  const std::string two = "{'describedObject':{'name':'a'},'value':'20'},{'describedObject':{'name':'b'},'value':'20'}";
  EXPECT_EQ(judged_from(hits, two + ",{'describedObject':{'name':'c'},'value':'20'}").replicas, 6);
  const auto partly = judged_from(hits, two);
  EXPECT_EQ(partly.replicas, 4);
  EXPECT_EQ(partly.status,
            document("{'type':'Pods','pods':{'metric':{'name':'hits'},'current':{'averageValue':'20'}}}"));
  EXPECT_EQ(judged_from(hits, "").why, "unable to get metric hits: no metrics returned from custom metrics API");
}

TEST(horizontal_sources, a_figure_for_all_is_shared_by_ready_pods_or_divided_by_a_share) {
  auto queue = [](const std::string& target) {
    return "{'type':'External','external':{'metric':{'name':'queue'},'target':" + target + "}}";
  };
  const std::string fifty = "{'value':'20'},{'value':'30000m'}";
  EXPECT_EQ(judged_from(queue("{'type':'Value','value':'10'}"), fifty).replicas, 10);
  EXPECT_EQ(judged_from(queue("{'type':'Value','value':'48'}"), fifty).replicas, 3) << "within the tolerance";
  EXPECT_EQ(judged_from(queue("{'type':'AverageValue','averageValue':'8'}"), fifty).replicas, 7);
}

TEST(horizontal_sources, an_object_is_asked_for_in_the_version_that_an_adapter_serves) {
  const json::value metric =
      document("{'type':'Object','object':{'metric':{'name':'hits','selector':{'matchLabels':{'verb':'GET'}}},"
               "'describedObject':{'apiVersion':'networking.k8s.io/v1','kind':'Ingress','name':'shop'}}}");
  EXPECT_EQ(question_for(metric, "d", "", schema::registry::builtin()).error().message(),
            "no custom metrics API (custom.metrics.k8s.io) registered");
  const auto types = schema::registry::extended(
      {.remote = {{object("{'spec':{'group':'custom.metrics.k8s.io','version':'v1beta1'}}")}}});
  const auto asked = question_for(metric, "d", "", *types).value();
  EXPECT_EQ(asked.version + " " + asked.resource + " " + asked.name + " " + asked.metric,
            "v1beta1 ingresses.networking.k8s.io shop hits");
  EXPECT_EQ(asked.query.at("metricLabelSelector"), "verb=GET");
}

} // namespace
} // namespace troupe::policies::controllers
