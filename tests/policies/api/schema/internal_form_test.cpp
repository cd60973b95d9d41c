#include "policies/api/schema/internal_form.hpp"
#include "policies/api/schema/registry.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::schema {
namespace {

std::string form(std::string_view type, std::string_view document) {
  return json::serialize(
      internal_form(json::parse(document), *registry::builtin().type("io.k8s.api." + std::string(type))));
}

TEST(internal_form, has_names_of_go_and_what_is_not_set) {
  EXPECT_EQ(form("apps.v1.DeploymentStrategy", R"({"type":"Recreate"})"),
            R"({"Type":"Recreate","RollingUpdate":null})");
  EXPECT_EQ(form("core.v1.ResourceRequirements", R"({"limits":{"cpu":"1"}})"),
            R"({"Limits":{"cpu":"1"},"Requests":null,"Claims":null})");
  EXPECT_EQ(form("core.v1.HTTPGetAction", R"({"port":80})"),
            R"({"Path":"","Port":80,"Host":"","Scheme":"","HTTPHeaders":null,"Protocol":null})");
  EXPECT_EQ(
      form("core.v1.PodAffinityTerm", R"({"labelSelector":{"matchLabels":{"a":"b"}},"topologyKey":"k"})"),
      R"({"LabelSelector":{"matchLabels":{"a":"b"}},"Namespaces":null,"TopologyKey":"k","NamespaceSelector":null,)"
      R"("MatchLabelKeys":null,"MismatchLabelKeys":null})");
}

TEST(internal_form, keeps_the_namespaces_of_the_host_in_the_security_context) {
  auto pod = form("core.v1.PodTemplateSpec", R"({"metadata":{"labels":{"a":"b"}},"spec":{"hostPID":true}})");
  EXPECT_TRUE(
      pod.starts_with(R"({"labels":{"a":"b"},"Spec":{"Volumes":null,"InitContainers":null,"Containers":null,)"));
  EXPECT_NE(pod.find(R"("SecurityContext":{"HostNetwork":false,"HostPID":true,"HostIPC":false,)"
                     R"("ShareProcessNamespace":null,"HostUsers":null,"SELinuxOptions":null,)"),
            std::string::npos)
      << pod;
  EXPECT_NE(pod.find(R"("Hostname":"","Subdomain":"","SetHostnameAsFQDN":null,"Affinity":null,)"), std::string::npos);
}

} // namespace
} // namespace troupe::policies::schema
