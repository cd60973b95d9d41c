#include "policies/controller_manager/daemon_set/daemon_set_rollout.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

api::object_ptr daemon_with(std::string_view spec) {
  return object(fmt::format("{{'metadata':{{'name':'log','namespace':'n','uid':'u','annotations':"
                            "{{'deprecated.daemonset.template.generation':'3'}}}},'spec':{{'template':{{'metadata':"
                            "{{'labels':{{'a':'b'}}}},'spec':{{{}}}}}}}}}",
                            spec));
}

api::object_ptr node_with(std::string_view labels, std::string_view taint = "") {
  return object(fmt::format("{{'metadata':{{'name':'n1','labels':{{{}}}}},'spec':{{'taints':[{}]}}}}", labels, taint));
}

std::string tolerations_of(const json::object& pod) {
  std::string out;
  for (auto& t : *api::array_at(pod, {"spec", "tolerations"})) {
    auto key = api::string_at(t, {"key"});
    out += fmt::format("{}{}:{}{}", out.empty() ? "" : " ", key.substr(key.find('/') + 1),
                       api::string_at(t, {"effect"}), api::find(t, {"tolerationSeconds"}) ? "!" : "");
  }
  return out;
}

TEST(daemon_set_pod, a_pod_stays_on_nodes_in_trouble) {
  auto pod = daemon_pod(*daemon_with(""), "h");
  EXPECT_EQ(tolerations_of(pod), "not-ready:NoExecute unreachable:NoExecute disk-pressure:NoSchedule "
                                 "memory-pressure:NoSchedule pid-pressure:NoSchedule unschedulable:NoSchedule");
  EXPECT_EQ(api::string_at(pod, {"metadata", "labels", "controller-revision-hash"}), "h");
  EXPECT_EQ(api::string_at(pod, {"metadata", "labels", "pod-template-generation"}), "3");
  EXPECT_EQ(api::string_at(pod, {"metadata", "generateName"}), "log-");
  EXPECT_EQ(api::string_at(pod["metadata"].at("ownerReferences").at(0), {"kind"}), "DaemonSet");
  EXPECT_TRUE(
      tolerations_of(daemon_pod(*daemon_with("'hostNetwork':true"), "h")).ends_with("network-unavailable:NoSchedule"));
  auto hasty = daemon_with("'tolerations':[{'key':'node.kubernetes.io/not-ready','operator':'Exists',"
                           "'effect':'NoExecute','tolerationSeconds':5},{'key':'x.io/own','operator':'Exists'}]");
  EXPECT_TRUE(tolerations_of(daemon_pod(*hasty, "h")).starts_with("not-ready:NoExecute own: unreachable:NoExecute"))
      << "a limit of the template's own does not hold for daemons";
}

TEST(daemon_set_pod, the_scheduler_has_one_node_to_choose_from) {
  auto pod = daemon_pod(*daemon_with("'affinity':{'nodeAffinity':{'preferredDuringSchedulingIgnoredDuringExecution':[],"
                                     "'requiredDuringSchedulingIgnoredDuringExecution':{'nodeSelectorTerms':"
                                     "[{'matchExpressions':[{'key':'disk','operator':'Exists'}]}]}},'podAffinity':{}}"),
                        "h");
  EXPECT_EQ(target_node_of(*api::object::make(pod)), "");
  pin_to_node(pod, "n1");
  auto* affinity = api::object_at(pod, {"spec", "affinity"});
  EXPECT_EQ(json::serialize(*api::find(*affinity, {"nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"})),
            R"({"nodeSelectorTerms":[{"matchFields":[{"key":"metadata.name","operator":"In","values":["n1"]}]}]})");
  EXPECT_TRUE(affinity->contains("podAffinity"));
  EXPECT_EQ(target_node_of(*api::object::make(pod)), "n1");
  pod["spec"].as_object()["nodeName"] = "n2";
  EXPECT_EQ(target_node_of(*api::object::make(pod)), "n2");
}

TEST(daemon_set_pod, nodes_are_chosen_by_labels_and_taints) {
  constexpr std::string_view disk = "'nodeSelector':{'disk':'ssd'}",
                             zone = "'affinity':{'nodeAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':"
                                    "{'nodeSelectorTerms':[{'matchExpressions':[{'key':'zone','operator':'In',"
                                    "'values':['a','b']}]}]}}}",
                             brave = "'tolerations':[{'operator':'Exists'}]";
  struct place {
    std::string_view what, pod, labels, taint;
    bool runs, stays;
  };
  for (auto& c : std::vector<place>{
           {"any node", "", "", "", true, true},
           {"selected", disk, "'disk':'ssd'", "", true, true},
           {"not selected", disk, "'disk':'old'", "", false, false},
           {"near", zone, "'zone':'b'", "", true, true},
           {"far", zone, "'zone':'c'", "", false, false},
           {"named", "'nodeName':'n1'", "", "", true, true},
           {"another is named", "'nodeName':'n2'", "", "", false, false},
           {"closed to new ones", "", "", "{'key':'k','effect':'NoSchedule'}", false, true},
           {"closed to all", "", "", "{'key':'k','effect':'NoExecute'}", false, false},
           {"disliked", "", "", "{'key':'k','effect':'PreferNoSchedule'}", true, true},
           {"tolerates all", brave, "", "{'key':'k','effect':'NoExecute'}", true, true},
           {"cordoned", "", "", "{'key':'node.kubernetes.io/unschedulable','effect':'NoSchedule'}", true, true},
           {"lost", "", "", "{'key':'node.kubernetes.io/unreachable','effect':'NoExecute'}", true, true},
           {"without network", "", "", "{'key':'node.kubernetes.io/network-unavailable','effect':'NoSchedule'}", false,
            true},
       }) {
    auto found = daemon_places(*daemon_with(c.pod)).on(*node_with(c.labels, c.taint));
    EXPECT_EQ(found.runs, c.runs) << c.what;
    EXPECT_EQ(found.stays, c.stays) << c.what;
  }
}

} // namespace

} // namespace troupe::policies::controllers
