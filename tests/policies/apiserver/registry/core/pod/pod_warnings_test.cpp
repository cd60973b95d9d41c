#include "tests/policies/apiserver/warnings/said.hpp"

namespace troupe::policies::warnings {
namespace {

TEST(pod_warnings, an_ordinary_pod_has_none) {
  EXPECT_EQ(said_of_pod(R"({"containers": [{"name": "c", "image": "x", "env": [{"name": "A", "value": "1"},
    {"name": "A", "value": "$(A)2"}], "resources": {"limits": {"memory": "1Gi"}},
    "ports": [{"containerPort": 80, "protocol": "TCP"}, {"containerPort": 80, "protocol": "UDP"}]}],
    "terminationGracePeriodSeconds": 30, "nodeSelector": {"kubernetes.io/os": "linux"},
    "tolerations": [{"operator": "Exists"}, {"operator": "Exists"}]})"),
            texts{});
}

TEST(pod_warnings, slips_in_containers_are_named_with_their_place) {
  EXPECT_EQ(said_of_pod(R"({"initContainers": [{"name": "i", "resources": {"requests": {"ephemeral-storage": "1m"}}}],
    "containers": [{"name": "c", "env": [{"name": "A", "value": "1"}, {"name": "A", "value": "2"}],
    "resources": {"requests": {"memory": "100m"}}}]})"),
            (texts{"spec.initContainers[0].resources.requests[ephemeral-storage]: fractional byte value \"1m\" is "
                   "invalid, must be an integer",
                   "spec.containers[0].resources.requests[memory]: fractional byte value \"100m\" is invalid, must be "
                   "an integer",
                   "spec.containers[0].env[1]: hides previous definition of \"A\", which may be dropped when using "
                   "apply"}));
}

TEST(pod_warnings, lists_that_name_something_twice) {
  EXPECT_EQ(
      said_of_pod(R"({"hostAliases": [{"ip": "1.2.3.4"}, {"ip": "1.2.3.4"}],
    "imagePullSecrets": [{"name": "a"}, {"name": "a"}, {}]})"),
      (texts{"spec.hostAliases[1].ip: duplicate ip \"1.2.3.4\"", "spec.imagePullSecrets[1].name: duplicate name \"a\"",
             "spec.imagePullSecrets[2].name: invalid empty name \"\""}));
}

TEST(pod_warnings, selectors_that_match_nothing_and_old_labels) {
  EXPECT_EQ(
      said_of_pod(R"({"nodeSelector": {"beta.kubernetes.io/arch": "arm"},
    "topologySpreadConstraints": [{"topologyKey": "failure-domain.beta.kubernetes.io/zone"}],
    "affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"podAffinityTerm": {}}]}}})"),
      (texts{"spec.nodeSelector[beta.kubernetes.io/arch]: deprecated since v1.14; use \"kubernetes.io/arch\" instead",
             "spec.topologySpreadConstraints[0].topologyKey: failure-domain.beta.kubernetes.io/zone is deprecated "
             "since v1.17; use \"topology.kubernetes.io/zone\" instead",
             "spec.topologySpreadConstraints[0].labelSelector: a null labelSelector results in matching no pod",
             "spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].podAffinityTerm."
             "labelSelector: a null labelSelector results in matching no pod"}));
}

TEST(pod_warnings, annotations_that_fields_have_replaced) {
  auto with = [](std::string_view spec) {
    return said("Pod", R"({"metadata": {"name": "web", "annotations": {
      "scheduler.alpha.kubernetes.io/critical-pod": "", "seccomp.security.alpha.kubernetes.io/pod": "runtime/default",
      "container.apparmor.security.beta.kubernetes.io/c": "runtime/default"}}, "spec": )" +
                           std::string(spec) + "}");
  };
  EXPECT_EQ(
      with(R"({"containers": [{"name": "c"}]})"),
      (texts{"metadata.annotations[scheduler.alpha.kubernetes.io/critical-pod]: non-functional in v1.16+; use the "
             "\"priorityClassName\" field instead",
             "metadata.annotations[seccomp.security.alpha.kubernetes.io/pod]: non-functional in v1.27+; use the "
             "\"seccompProfile\" field instead",
             "metadata.annotations[container.apparmor.security.beta.kubernetes.io/c]: deprecated since v1.30; use "
             "the \"appArmorProfile\" field instead"}));
  EXPECT_EQ(with(R"({"securityContext": {"seccompProfile": {"type": "RuntimeDefault"},
                     "appArmorProfile": {"type": "RuntimeDefault"}}, "containers": [{"name": "c"}]})")
                .size(),
            1u);
}

TEST(pod_warnings, a_template_is_named_by_its_place) {
  EXPECT_EQ(
      said("Deployment", R"({"metadata": {"name": "web"}, "spec": {"template": {"spec":
                 {"terminationGracePeriodSeconds": -1, "dnsConfig": {"nameservers": ["::FFFF"]}}}}})"),
      (texts{"spec.template.spec.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will "
             "be treated as 1",
             "spec.template.spec.dnsConfig.nameservers[0]: IPv6 address \"::FFFF\" should be in RFC 5952 canonical "
             "format (\"::ffff\")"}));
}

} // namespace
} // namespace troupe::policies::warnings
