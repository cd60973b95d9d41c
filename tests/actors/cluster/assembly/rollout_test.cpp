#include "tests/support/simulated_cluster.hpp"

namespace troupe::actors::cluster {
namespace {

const apiserver::resource_path deployments{"apps", "v1", "deployments"}, pods{"", "v1", "pods"},
    node_type{"", "v1", "nodes"}, slices{"discovery.k8s.io", "v1", "endpointslices"},
    services_type{"", "v1", "services"};

json::object deployment(std::int64_t replicas, std::string_view image) {
  return json::parse(
             fmt::format(
                 R"({{"apiVersion":"apps/v1","kind":"Deployment","metadata":{{"name":"web","namespace":"default"}},
    "spec":{{"replicas":{},"selector":{{"matchLabels":{{"app":"web"}}}},"template":{{"metadata":{{"labels":{{"app":"web"}}}},
    "spec":{{"containers":[{{"name":"main","image":"{}"}}]}}}}}}}})",
                 replicas, image))
      .as_object();
}

/// What happened to the pods, in the order of their last change; names carry the seed's random suffixes.
std::string trace_of_rollout() {
  std::string trace;
  simulated_cluster c;
  c.start(3);
  EXPECT_EQ(c.list(node_type).size(), 3u);
  auto made = c.call(apiserver::create(apiserver::admin(), deployments, deployment(5, "web:1")));
  EXPECT_EQ(made.code, 201) << made.message();
  auto available = [&] {
    auto d = c.call(apiserver::get(apiserver::admin(), deployments, {"default", "web"}));
    return api::int_at(d.object->status(), {"availableReplicas"}) == 5 &&
           api::int_at(d.object->status(), {"updatedReplicas"}) == 5 &&
           api::int_at(d.object->status(), {"replicas"}) == 5 &&
           api::int_at(d.object->status(), {"observedGeneration"}) == d.object->generation();
  };
  auto wait = [&] {
    for (int i = 0; i < 600 && !available(); ++i) c.pass(100ms);
    EXPECT_TRUE(available());
  };
  auto record = [&] {
    for (auto& p : c.list(pods))
      trace += fmt::format("{} {} {} {}\n", p->name(), api::string_at(p->spec(), {"nodeName"}),
                           api::string_at(p->status(), {"phase"}), p->revision());
  };
  wait();
  record();
  auto patch =
      json::parse(R"({"spec":{"template":{"spec":{"containers":[{"name":"main","image":"web:2"}]}}}})").as_object();
  EXPECT_EQ(c.call(apiserver::strategic_patch(apiserver::admin(), deployments, {"default", "web"}, patch)).code, 200);
  wait();
  c.pass(60s);
  record();
  for (auto& p : c.list(pods))
    EXPECT_EQ(api::string_at(api::array_at(p->spec(), {"containers"})->front(), {"image"}), "web:2")
        << "only the new template runs";
  c.stop();
  return trace;
}

TEST(simulated_rollout, a_deployment_rolls_out_the_same_way_twice) {
  auto first = trace_of_rollout(), second = trace_of_rollout();
  EXPECT_FALSE(first.empty());
  EXPECT_EQ(first, second);
}

/// What `inspect follow` shows of a pod: each component has noted its part while it did it.
TEST(rollout, the_way_of_a_pod_is_noted_step_by_step) {
  simulated_cluster c;
  c.start(2);
  c.call(apiserver::create(apiserver::admin(), deployments, deployment(1, "web:1")));
  c.pass(10s);
  auto found = c.list(pods);
  ASSERT_EQ(found.size(), 1U);
  auto node = std::string(api::string_at(found[0]->spec(), {"nodeName"}));
  std::vector<std::string> way;
  for (auto& s : policies::inspection::ordered(c.env->steps().of("/registry/pods/" + found[0]->key().text()))) {
    auto text = s.who + ": " + text_of(s);
    way.push_back(text.substr(0, text.find(" revision ")));
  }
  std::vector<std::string> wanted{"replicaset controller: reconciled: created for replicasets default/web-",
                                  "apiserver: written: created for system:kube-controller-manager",
                                  "store: committed as",
                                  "watch cache: notified of",
                                  "scheduler: scheduled to " + node,
                                  "apiserver: written: binding for system:kube-scheduler",
                                  "store: bound to " + node + ", committed as",
                                  "watch cache: notified of",
                                  "kubelet: seen by its node " + node,
                                  "kubelet: Started: Container started",
                                  "kubelet: Ready",
                                  "apiserver: written: status for system:node:" + node};
  auto at = way.begin();
  for (auto& step : wanted) {
    at = std::find_if(at, way.end(), [&](auto& w) { return w.starts_with(step); });
    EXPECT_NE(at, way.end()) << step << " is missing or too early in\n" << fmt::format("{}", fmt::join(way, "\n"));
    if (at == way.end()) break;
    ++at;
  }
  c.stop();
}

} // namespace
} // namespace troupe::actors::cluster
