#pragma once
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/daemon_set/daemon_set.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_rollout.hpp"
#include "policies/framework/controller/condition.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

struct daemon_set_fixture : testing::Test {
  const api::group_resource all_nodes{"", "nodes"}, all_pods{"", "pods"};
  const api::object_key log{"n", "log"};
  world w;
  daemon_backoff backoff;

  void SetUp() override {
    w.put(daemon_sets_type,
          document("{'apiVersion':'apps/v1','kind':'DaemonSet','metadata':{'name':'log','namespace':'n'},'spec':{"
                   "'selector':{'matchLabels':{'a':'b'}},'updateStrategy':{'type':'RollingUpdate','rollingUpdate':"
                   "{'maxUnavailable':1,'maxSurge':0}},'revisionHistoryLimit':10,'template':{'metadata':{'labels':"
                   "{'a':'b'}},'spec':{'containers':[{'name':'c','image':'1'}]}}}}"));
    for (int i = 1; i <= 3; ++i)
      add_node(i);
  }
  void add_node(int number, std::string_view taint = "") {
    w.put(all_nodes, document(fmt::format("{{'metadata':{{'name':'n{}'}},'spec':{{'taints':[{}]}}}}", number, taint)));
  }
  plan next() {
    return plan_daemon_set({w.table(daemon_sets_type), w.table(all_pods), w.table(all_nodes), w.table(revisions_type)},
                           log, backoff, w.now);
  }
  /// Until nothing is to be done; no pod changes by itself.
  void settle() {
    for (int i = 0; i < 50; ++i) {
      auto p = next();
      if (p.batches.empty()) return;
      w.run(p);
    }
    FAIL() << "there is no end";
  }
  /// What scheduler and kubelet do: pods start where they are pinned to.
  void start(std::string_view phase = "Running") {
    for (auto& key : w.keys(all_pods)) {
      auto pod = w.table(all_pods).find(key);
      if (!api::string_at(pod->status(), {"phase"}).empty()) continue;
      w.edit(all_pods, key, [&](json::object& body) {
        body["spec"].as_object()["nodeName"] = target_node_of(*pod);
        body["status"] = json::object{{"phase", phase}};
        if (phase == "Running") set_condition(body["status"].as_object(), {"Ready", "True", "", ""}, w.now);
      });
    }
  }
  /// The same until all is as it shall be. Gives the most pods that were missing or not ready on the way.
  int run_all() {
    int worst = 0;
    for (int i = 0; i < 100; ++i) {
      auto p = next();
      if (p.batches.empty()) return worst;
      w.run(p);
      std::set<std::string_view> up;
      for (auto& pod : w.table(all_pods))
        if (api::string_at(pod->status(), {"phase"}) == "Running") up.insert(target_node_of(*pod));
      worst = std::max(worst, static_cast<int>(w.table(all_nodes).size() - up.size()));
      start();
    }
    ADD_FAILURE() << "there is no end";
    return worst;
  }
  void set_spec(const std::function<void(json::object&)>& how) {
    w.edit(daemon_sets_type, log, [&](json::object& body) { how(body["spec"].as_object()); });
  }
  void set_image(std::string_view image) {
    set_spec(
        [&](json::object& spec) { spec["template"].at("spec").at("containers").at(0).as_object()["image"] = image; });
  }
  /// "n1=1 n2=1": nodes and images.
  std::string pods() {
    std::multiset<std::string> all;
    for (auto& pod : w.table(all_pods))
      all.insert(
          fmt::format("{}={}", target_node_of(*pod), api::string_at(pod->spec().at("containers").at(0), {"image"})));
    std::string out;
    for (auto& each : all)
      out += (out.empty() ? "" : " ") + each;
    return out;
  }
  std::int64_t count(std::string_view field) {
    return api::int_at(w.table(daemon_sets_type).find(log)->status(), {field});
  }
  std::size_t told(std::string_view event) {
    return static_cast<std::size_t>(
        std::ranges::count_if(w.events, [&](auto& e) { return e.find(event) != std::string::npos; }));
  }
};

} // namespace troupe::policies::controllers
