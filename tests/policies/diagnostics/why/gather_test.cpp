#include "policies/diagnostics/inspector/follow.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

namespace json = api::json;
using testing::ElementsAre;

json::object object(const char* text) { return json::parse(text).as_object(); }

std::vector<json::object> in_namespace(std::vector<json::object> objects, const std::string& ns) {
  for (auto& each : objects)
    api::set_at(each, {"metadata", "namespace"}, json::string(ns));
  return objects;
}

/// An API that has some objects, and counts the rounds in which it is asked.
struct small_api {
  std::map<std::string, std::vector<json::object>> has; ///< by path
  std::optional<std::vector<node_sample>> actors = std::vector<node_sample>{};
  int rounds = 0;
  std::vector<std::string> asked = {};

  tl::expected<evidence, read_error> gather(const char* of) {
    notebook notes;
    for (;;) {
      auto found = inspection::gather(*find_target(of), "shop", notes);
      auto gaps = notes.take_gaps();
      if (gaps.empty()) return found;
      ++rounds;
      for (auto& r : gaps.reads) {
        auto path = path_of(*r.type, r.ns, r.name);
        for (auto& [name, value] : query_of(r))
          path += " " + name + "=" + value;
        asked.push_back(path);
        auto at = has.find(path);
        if (at != has.end())
          notes.learn(r, in_namespace(at->second, r.ns));
        else if (r.name.empty())
          notes.learn(r, std::vector<json::object>());
        else
          notes.learn(r, tl::make_unexpected(read_error{404, path + " not found"}));
      }
      if (gaps.actors) notes.learn(actors);
    }
  }
};

const std::string shop = "/api/v1/namespaces/shop/", apps = "/apis/apps/v1/namespaces/shop/";

small_api web() {
  auto set = object(R"({"metadata": {"name": "web-1", "uid": "s", "ownerReferences": [{"uid": "d"}]}})");
  auto other = object(R"({"metadata": {"name": "db-1", "uid": "x", "ownerReferences": [{"uid": "y"}]}})");
  auto pod = object(R"({"metadata": {"name": "web-1-a", "uid": "p", "ownerReferences": [{"uid": "s"}]},
                        "spec": {"nodeName": "host1"}})");
  return {{{apps + "deployments/web", {object(R"({"metadata": {"name": "web", "uid": "d"}})")}},
           {apps + "replicasets", {set, other}},
           {shop + "pods", {pod}},
           {shop + "events fieldSelector=involvedObject.uid=p", {object(R"({"reason": "Pulling"})")}},
           {"/api/v1/nodes/host1", {object(R"({"metadata": {"name": "host1"}})")}}}};
}

TEST(gather, goes_from_the_object_to_what_it_owns_with_events_and_nodes) {
  auto api = web();
  auto e = api.gather("deploy/web");
  ASSERT_TRUE(e) << e.error().message;
  EXPECT_EQ(name_of(e->object), "deployment/web");
  ASSERT_EQ(e->below.size(), 1U) << "what others own is none of its business";
  ASSERT_EQ(e->below[0].below.size(), 1U);
  auto& pod = e->below[0].below[0];
  EXPECT_EQ(name_of(pod.object), "pod/web-1-a");
  EXPECT_EQ(api::string_at(pod.node, {"metadata", "name"}), "host1");
  ASSERT_EQ(pod.events.size(), 1U);
  EXPECT_EQ(api::string_at(pod.events[0], {"reason"}), "Pulling");
  EXPECT_LE(api.rounds, 4) << "what can be asked at once is";
  std::sort(api.asked.begin(), api.asked.end());
  EXPECT_EQ(std::unique(api.asked.begin(), api.asked.end()), api.asked.end()) << "nothing is read twice";

  auto all = flatten(*e);
  EXPECT_EQ(all.objects.size(), 3U);
  EXPECT_EQ(all.events.size(), 1U);
}

TEST(gather, an_object_that_is_not_there_is_an_error) {
  auto e = web().gather("deploy/unknown");
  ASSERT_FALSE(e);
  EXPECT_EQ(e.error().code, 404);
  EXPECT_EQ(name_of(trace_of(*find_target("deploy/unknown"), "shop")), "deployment/unknown");
}

TEST(gather, knows_whether_a_controller_runs_only_if_all_nodes_have_told) {
  actor_sample controller;
  controller.label = "controller/deployment";
  node_sample here{.node = 1, .actors = {controller}}, silent{.node = 2, .error = "it does not answer"};
  struct {
    std::optional<std::vector<node_sample>> told;
    std::optional<bool> runs;
  } cases[] = {
      {std::vector{here}, true},           {std::vector{here, silent}, true}, {std::vector{silent}, std::nullopt},
      {std::vector{node_sample{}}, false}, {std::nullopt, std::nullopt},
  };
  for (auto& c : cases) {
    auto api = web();
    api.actors = c.told;
    EXPECT_EQ(api.gather("deploy/web")->controlled, c.runs);
  }
}

TEST(gather, why_reports_a_missing_component_once_and_ignores_unreachable_nodes_without_it) {
  auto api = web();
  api.has[apps + "deployments/web"] = {object(R"({"metadata": {"name": "web"}, "spec": {"replicas": 1}})")};
  api.has[shop + "pods/new"] = {object(R"({"metadata": {"name": "new"}})")};
  api.actors = {{.name = "a", .components = cluster::component_set{cluster::component::apiserver}},
                {.name = "b", .error = "not connected", .components = cluster::worker_components}};
  const auto codes = [&](const char* of) {
    std::vector<std::string> out;
    for (const auto& r : why(*api.gather(of)))
      out.push_back(r.code);
    return out;
  };
  EXPECT_EQ(api.gather("deploy/web")->controlled, false);
  EXPECT_THAT(codes("deploy/web"), ElementsAre("NotReady", "NoController"));
  EXPECT_THAT(codes("pod/new"), ElementsAre("NotScheduled", "NoScheduler"));
}

TEST(gather, a_service_leads_to_its_pods_and_a_dying_namespace_to_its_content) {
  small_api api;
  api.has[shop + "services/web"] = {
      object(R"({"metadata": {"name": "web"}, "spec": {"selector": {"app": "web", "v": "1"}}})")};
  api.has[shop + "pods labelSelector=app=web,v=1"] = {object(R"({"metadata": {"name": "web-1"}})")};
  EXPECT_EQ(api.gather("svc/web")->children.size(), 1U);
  api.has["/api/v1/namespaces/old"] = {
      object(R"({"metadata": {"name": "old", "deletionTimestamp": "2026-01-01T00:00:00Z"}})")};
  api.has["/api/v1/namespaces/old/secrets limit=20"] = {object(R"({"metadata": {"name": "left"}})")};
  auto e = api.gather("ns/old");
  ASSERT_EQ(e->children.size(), 1U);
  EXPECT_EQ(name_of(e->children[0]), "secret/left");
}

TEST(gather, what_nodes_noted_is_told_by_object) {
  auto told =
      object(R"({"nodes": [{"name": "host1", "steps": [{"object": "pods/shop/a", "step": "ready", "atUs": 5}]}]})");
  auto a = object(R"({"kind": "Pod", "metadata": {"namespace": "shop", "name": "a"}})");
  auto b = object(R"({"kind": "Pod", "metadata": {"namespace": "shop", "name": "b"}})");
  auto ways = read_ways(told, {a, b});
  ASSERT_EQ(ways.size(), 1U);
  EXPECT_EQ(ways.begin()->first, "pod/a");
}

} // namespace
} // namespace troupe::policies::inspection
