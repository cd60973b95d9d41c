#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

using request_test = with_devices;

TEST_F(request_test, what_no_node_can_give_is_told_at_once) {
  EXPECT_EQ(given({claim_for("{'name':'r','exactly':{'deviceClassName':'gone'}}")}),
            "claim c, request r: device class gone does not exist");
}

TEST_F(request_test, devices_with_taints_or_binding_conditions_are_passed_over) {
  offer(slice("s", "{'name':'late','bindingConditions':['up']},"
                   "{'name':'tainted','taints':[{'key':'k','value':'v','effect':'NoSchedule'}]},"
                   "{'name':'noted','taints':[{'key':'k','effect':'None'}]}"));
  EXPECT_EQ(given({claim_for(exactly("r"))}), "r=noted");
  EXPECT_EQ(given({claim_for(exactly("r", ",'tolerations':[{'key':'k','value':'w'}]"))}), "r=noted");
  EXPECT_EQ(given({claim_for(exactly("r", ",'tolerations':[{'key':'k','operator':'Exists'}]"))}), "r=tainted");
}

TEST_F(request_test, an_allocation_has_its_configuration_and_its_node) {
  all.change(classes_type, nullptr,
             stored("{'metadata':{'name':'any'},'spec':{'config':[{'opaque':{'driver':'a'}}]}}"));
  offer(slice("s", "{'name':'a'}"));
  given({claim_for("{'name':'r','firstAvailable':[{'name':'x','deviceClassName':'any'},"
                   "{'name':'y','deviceClassName':'any'}]}",
                   ",'config':[{'requests':['r/y'],'opaque':{'driver':'b'}},{'opaque':{'driver':'c'}}]")});
  EXPECT_EQ(last, written("{'devices':{'results':[{'request':'r/x','driver':'d.io','pool':'p','device':'a'}],'config':["
                          "{'opaque':{'driver':'a'},'source':'FromClass','requests':['r/x']},"
                          "{'opaque':{'driver':'c'},'source':'FromClaim'}]},'nodeSelector':{'nodeSelectorTerms':["
                          "{'matchFields':[{'key':'metadata.name','operator':'In','values':['n1']}]}]}}"));
}

TEST_F(request_test, devices_of_many_nodes_keep_their_selectors) {
  const std::string in_rack = "{'nodeSelectorTerms':[{'matchExpressions':[{'key':'rack','operator':'Exists'}]}]}";
  offer(slice("s",
              "{'name':'a','allNodes':true},{'name':'b','nodeName':'n2'},{'name':'c','nodeSelector':" + in_rack + "}",
              "'perDeviceNodeSelection':true"));
  EXPECT_EQ(given({claim_for(exactly("r"))}), "r=a");
  EXPECT_FALSE(last.contains("nodeSelector"));
  EXPECT_EQ(given({claim_for(exactly("r", ",'count':2"))}), "r=a r=c");
  EXPECT_EQ(last["nodeSelector"], written(in_rack));
}

} // namespace
} // namespace troupe::policies::dra
