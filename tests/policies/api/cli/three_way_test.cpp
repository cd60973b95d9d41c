#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/three_way.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

json::value pod_with(const std::string& spec) {
  return read_document("{apiVersion: v1, kind: Pod, spec: " + spec + "}");
}

TEST(KubectlThreeWay, RemovesOnlyWhatWasApplied) {
  const auto original = pod_with("{hostname: h, containers: [{name: a, image: x}, {name: b}]}");
  const auto modified = pod_with("{containers: [{name: c}, {name: a, image: z}]}");
  const auto current =
      pod_with("{hostname: h, nodeName: k, containers: [{name: a, image: x, tty: true}, {name: b}, {name: other}]}");
  const auto patch = three_way_patch(original, modified, current);
  ASSERT_TRUE(patch.strategic);
  EXPECT_EQ(patched(current, patch.body, "strategic"),
            pod_with("{nodeName: k, containers: [{name: c}, {name: a, image: z, tty: true}, {name: other}]}"));
  EXPECT_TRUE(three_way_patch(original, original, original).empty());
}

TEST(KubectlThreeWay, MergeKeysMayRepeat) {
  const auto with_ports = [](const std::string& ports) {
    return pod_with("{containers: [{name: a, ports: [" + ports + "]}]}");
  };
  const std::string udp = "{containerPort: 53, protocol: UDP},", tcp = "{containerPort: 53, protocol: TCP},";
  const std::string named = "{containerPort: 53, protocol: TCP, name: dns},", foreign = "{containerPort: 80}";
  const auto both = with_ports(udp + tcp);
  EXPECT_TRUE(three_way_patch(both, both, both).empty());
  const std::pair<std::string, std::string> changes[] = {
      {udp + tcp, udp + named}, {udp + tcp, udp}, {udp + tcp, tcp}, {udp, udp + tcp}};
  for (const auto& [before, after] : changes) {
    const auto current = with_ports(before + foreign);
    const auto patch = three_way_patch(with_ports(before), with_ports(after), current);
    EXPECT_EQ(patched(current, patch.body, "strategic"), with_ports(after + foreign)) << before << " to " << after;
  }
}

TEST(KubectlThreeWay, FindsFieldsThatOthersHaveChanged) {
  const auto original = pod_with("{hostname: h, containers: [{name: a, image: x}]}");
  const auto current = pod_with("{hostname: h, nodeName: k, containers: [{name: b}, {name: a, image: z}]}");
  EXPECT_EQ(overwritten_field(original, original, current), ".spec.containers[0].image");
  EXPECT_EQ(overwritten_field(original, pod_with("{containers: [{name: a}]}"), current), ".spec.containers[0].image");
  EXPECT_EQ(overwritten_field(original, pod_with("{hostname: i, containers: [{name: a, image: z}]}"), current), "");
}

TEST(KubectlThreeWay, NullMembersAreLeftOutAtAnyDepth) {
  EXPECT_EQ(without_null_members(pod_with("{hostname: null, containers: [{name: a, tty: null, args: [null]}]}")),
            pod_with("{containers: [{name: a, args: [null]}]}"));
}

TEST(KubectlThreeWay, AVolumeKeepsOneSource) {
  const auto current = pod_with("{volumes: [{name: v, emptyDir: {}}]}"),
             modified = pod_with("{volumes: [{name: v, secret: {}}]}");
  EXPECT_EQ(patched(current, three_way_patch({}, modified, current).body, "strategic"), modified);
}

TEST(KubectlThreeWay, UnknownTypesGetAMergePatch) {
  const auto widget = [](const std::string& spec) {
    return read_document("{apiVersion: example.com/v1, kind: Widget, spec: " + spec + "}");
  };
  const auto patch =
      three_way_patch(widget("{a: 1, list: [1]}"), widget("{list: [2]}"), widget("{a: 1, b: 2, list: [1]}"));
  EXPECT_EQ(patch.content_type(), "application/merge-patch+json");
  EXPECT_EQ(go_json(patch.body), R"({"spec":{"a":null,"list":[2]}})");
}

TEST(KubectlThreeWay, ServerSideApplyInheritsTheFieldsOfClientSideApply) {
  const auto object = read_document(R"({apiVersion: v1, metadata: {managedFields: [
    {manager: new, operation: Apply, fieldsV1: {"f:a": {}}}, {manager: other, operation: Update, apiVersion: v1},
    {manager: old, operation: Update, apiVersion: v1, fieldsV1: {"f:b": {},
      "f:metadata": {"f:annotations": {"f:kubectl.kubernetes.io/last-applied-configuration": {}}}}}]}})");
  const auto fields = inherited_fields(object, "new");
  EXPECT_EQ(view(fields).size(), 2U);
  EXPECT_TRUE(view(fields).item(0)["fieldsV1.f:a"] && view(fields).item(0)["fieldsV1.f:b"]);
  EXPECT_TRUE(inherited_fields(object, "other").is_null());
}

} // namespace
} // namespace troupe::policies::kubectl
