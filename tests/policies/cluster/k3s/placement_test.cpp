#include "policies/api/cli/manifests.hpp"
#include "policies/cluster/k3s/placement.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::k3s {
namespace {

TEST(K3sPlacement, EachWayToSelectANodeIsCompared) {
  api::object_table nodes;
  nodes.put(api::object::make(kubectl::read_document("{metadata: {name: pi, labels: {board: pi}}}").as_object()));
  for (const std::string value : {"pi", "nuc"}) {
    const auto terms =
        "{nodeSelectorTerms: [{matchExpressions: [{key: board, operator: In, values: [" + value + "]}]}]}";
    const auto affinity = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: " + terms + "}}";
    for (const auto& object : {"{spec: {containers: [], nodeName: " + value + "}}",
                               "{spec: {template: {spec: {containers: [], nodeSelector: {board: " + value + "}}}}}",
                               "{spec: {jobTemplate: {spec: {template: {spec: {containers: [], " + affinity + "}}}}}}",
                               "{kind: PersistentVolume, spec: {nodeAffinity: {required: " + terms + "}}}"})
      EXPECT_EQ(has_matching_node(node_requirements(kubectl::read_document(object)), nodes), value == "pi") << object;
  }
  EXPECT_TRUE(node_requirements(kubectl::read_document("{spec: {containers: []}}")).is_null());
}

} // namespace
} // namespace troupe::policies::k3s
