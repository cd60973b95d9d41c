#include "policies/api/storage/driver_volume.hpp"
#include "policies/controller_manager/volume/volume_attachment.hpp"
#include "tests/policies/controller_manager/storage_world.hpp"

namespace troupe::policies::controllers {

namespace {

using volumes::attachments_type, volumes::drivers_type;
inline const api::group_resource pods_type{"", "pods"};

/// A volume of a driver that is bound to a claim, and two nodes.
struct attachment_world : storage_world {
  explicit attachment_world(std::string_view mode = "ReadWriteOnce") {
    put(nodes_type, document("{'metadata':{'name':'n2'},'status':{'conditions':[{'type':'Ready','status':'True'}]}}"));
    claim("c", "1Gi", ",'volumeName':'v'");
    put(volumes_type, document(fmt::format("{{'metadata':{{'name':'v'}},'spec':{{'accessModes':['{}'],'csi':{{"
                                           "'driver':'d','volumeHandle':'h'}},'claimRef':{{'namespace':'n',"
                                           "'name':'c'}}}}}}",
                                           mode)));
  }
  void pod(std::string_view name, std::string_view node) {
    put(pods_type, document(fmt::format("{{'metadata':{{'name':'{}','namespace':'n'}},'spec':{{'nodeName':'{}',"
                                        "'volumes':[{{'name':'x','persistentVolumeClaim':{{'claimName':'c'}}}}]}}}}",
                                        name, node)));
  }
  plan look() {
    auto out = plan_volume_attachments({table(volumes_type), table(claims_type), table(pods_type), table(nodes_type),
                                        table(drivers_type), table(attachments_type)},
                                       {"", "v"}, now);
    run(out);
    return out;
  }
  /// "n1 n2": where it is attached.
  std::string nodes() {
    std::string out;
    for (auto& each : table(attachments_type))
      out += std::string(out.empty() ? "" : " ") + std::string(api::string_at(each->spec(), {"nodeName"}));
    return out;
  }
  void attached() {
    edit(attachments_type, {"", volumes::attachment_name("h", "d", "n1")},
         [](json::object& body) { body["status"] = json::object{{"attached", true}}; });
  }
  std::string listed(std::string_view node) {
    auto* all = api::find(table(nodes_type).find({"", std::string(node)})->status(), {"volumesAttached"});
    return all ? json::serialize(*all) : "none";
  }
  void say(std::string_view node, std::string_view status) {
    edit(nodes_type, {"", std::string(node)}, [&](json::object& body) { body["status"] = document(status); });
  }
};

TEST(volume_attachment, follows_the_pod) {
  attachment_world w;
  w.look();
  EXPECT_EQ(w.nodes(), "");
  w.pod("a", "n1");
  w.look();
  EXPECT_EQ(w.nodes(), "n1");
  auto made = *w.table(attachments_type).begin();
  EXPECT_EQ(made->name(), volumes::attachment_name("h", "d", "n1"));
  EXPECT_EQ(json::serialize(made->spec()), R"({"attacher":"d","nodeName":"n1","source":{"persistentVolumeName":"v"}})");
  EXPECT_TRUE(w.look().idle());
  w.remove(pods_type, {"n", "a"});
  w.look();
  EXPECT_EQ(w.nodes(), "");
}

TEST(volume_attachment, that_somebody_else_has_made_stays) {
  attachment_world w;
  w.put(attachments_type, document("{'metadata':{'name':'mine'},'spec':{'attacher':'e','nodeName':'n1',"
                                   "'source':{'persistentVolumeName':'v'}}}"));
  EXPECT_TRUE(w.look().idle());
}

TEST(volume_attachment, of_a_driver_that_attaches_nothing_is_not_made) {
  attachment_world w;
  w.put(drivers_type, document("{'metadata':{'name':'d'},'spec':{'attachRequired':false}}"));
  w.pod("a", "n1");
  w.look();
  EXPECT_EQ(w.nodes(), "");
}

TEST(volume_attachment, is_for_one_node_unless_the_volume_is_for_many) {
  attachment_world one, many("ReadWriteMany");
  for (auto* w : {&one, &many}) {
    w->pod("a", "n1");
    w->look();
    w->pod("b", "n2");
    w->look();
  }
  EXPECT_EQ(one.nodes(), "n1");
  EXPECT_TRUE(one.told("Warning FailedAttachVolume Multi-Attach error for volume \"v\""));
  EXPECT_EQ(many.table(attachments_type).size(), 2U);
}

TEST(volume_attachment, stays_while_the_node_may_have_it_mounted) {
  attachment_world w;
  w.pod("a", "n1");
  w.look();
  w.say("n1", "{'conditions':[{'type':'Ready','status':'True'}],'volumesInUse':['kubernetes.io/csi/d^h']}");
  w.remove(pods_type, {"n", "a"});
  EXPECT_TRUE(w.look().idle());
  w.say("n1", "{'conditions':[{'type':'Ready','status':'Unknown','lastTransitionTime':'2026-11-22T11:55:00Z'}],"
              "'volumesInUse':['kubernetes.io/csi/d^h']}");
  auto later = w.look();
  EXPECT_EQ(later.requeue_after, std::chrono::minutes(1)) << "six minutes after the node was lost";
  EXPECT_EQ(w.nodes(), "n1");
  w.now += std::chrono::minutes(2);
  w.look();
  EXPECT_EQ(w.nodes(), "");
}

TEST(volume_attachment, is_not_recreated_for_a_terminating_pod_on_a_failed_node) {
  attachment_world w;
  const api::object_key attachment{"", volumes::attachment_name("h", "d", "n1")};
  w.pod("a", "n1");
  w.edit(pods_type, {"n", "a"},
         [](json::object& body) { body["metadata"].as_object()["deletionTimestamp"] = "2026-11-22T11:59:00Z"; });
  w.say("n1", "{'conditions':[{'type':'Ready','status':'True'}]}");
  w.look();
  EXPECT_EQ(w.nodes(), "n1") << "the pod may still be running";
  w.say("n1", "{'conditions':[{'type':'Ready','status':'Unknown'}]}");
  w.look();
  EXPECT_EQ(w.nodes(), "n1") << "an existing attachment stays";
  w.remove(attachments_type, attachment);
  w.look();
  EXPECT_EQ(w.nodes(), "");
  w.pod("b", "n1");
  w.look();
  EXPECT_EQ(w.nodes(), "n1") << "another pod on the node is not terminating";
}

TEST(volume_attachment, is_listed_by_its_node_as_long_as_it_is_there) {
  attachment_world w;
  w.pod("a", "n1");
  w.look();
  EXPECT_EQ(w.listed("n1"), "none") << "it is on its way";
  w.attached();
  w.look();
  EXPECT_EQ(w.listed("n1"), R"([{"name":"kubernetes.io/csi/d^h","devicePath":""}])");
  EXPECT_TRUE(w.look().idle());
  w.remove(pods_type, {"n", "a"});
  auto steps = w.look();
  ASSERT_EQ(steps.batches.size(), 2U);
  EXPECT_EQ(steps.batches[0].front().what, action::update) << "a kubelet that is faster makes this fail, and it stays";
  EXPECT_EQ(steps.batches[1].front().what, action::remove);
  EXPECT_EQ(w.listed("n1"), "none");
}

TEST(volume_attachment, outlives_the_object_of_its_volume_while_it_is_mounted) {
  attachment_world w;
  w.pod("a", "n1");
  w.look();
  w.say("n1", "{'conditions':[{'type':'Ready','status':'True'}],'volumesInUse':['kubernetes.io/csi/d^h']}");
  w.remove(volumes_type, {"", "v"});
  w.look();
  EXPECT_EQ(w.nodes(), "n1");
  w.say("n1", "{'conditions':[{'type':'Ready','status':'True'}]}");
  w.look();
  EXPECT_EQ(w.nodes(), "");
}

TEST(volume_attachment, goes_at_once_from_a_node_that_is_off) {
  attachment_world w;
  w.pod("a", "n1");
  w.look();
  w.say("n1", "{'volumesInUse':['kubernetes.io/csi/d^h']}");
  w.remove(pods_type, {"n", "a"});
  w.edit(nodes_type, {"", "n1"}, [](json::object& body) {
    body["spec"] = document("{'taints':[{'key':'node.kubernetes.io/out-of-service','effect':'NoExecute'}]}");
  });
  w.look();
  EXPECT_EQ(w.nodes(), "");
}

} // namespace

} // namespace troupe::policies::controllers
