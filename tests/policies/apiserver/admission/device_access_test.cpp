#include "tests/policies/apiserver/admission/world.hpp"

namespace troupe::policies::admission {

TEST(device_access, of_administrators_needs_a_label_on_the_namespace) {
  world w;
  const std::string refusal = ".adminAccess: Forbidden: admin access to devices requires";
  w.about("resource.k8s.io", "resourceclaimtemplates", "ResourceClaimTemplate");
  w.set(R"({"spec":{"spec":{"devices":{"requests":[{},{"exactly":{"adminAccess":true}}]}}}})");
  EXPECT_NE(w.checked().find("requests[1]" + refusal), std::string::npos);
  w.about("resource.k8s.io", "resourceclaims", "ResourceClaim");
  w.req.subresource = "status";
  w.set(R"({"status":{"allocation":{"devices":{"results":[{"adminAccess":true}]}}}})");
  EXPECT_NE(w.checked().find("results[0]" + refusal), std::string::npos);
  w.namespaces["n"] = make(R"({"metadata":{"name":"n","labels":{"resource.kubernetes.io/admin-access":"true"}}})");
  EXPECT_EQ(w.checked(), "");
}

TEST(device_access, each_part_of_a_claims_status_needs_its_own_permission) {
  world w;
  std::string granted;
  const permission may = [&](auto verb, auto& type, auto, auto name) {
    return std::string(verb) + " " + type.resource + " " + std::string(name) == granted;
  };
  const std::string allocation = R"("allocation":{"nodeSelector":{"nodeSelectorTerms":[{"matchFields":[
    {"key":"metadata.name","operator":"In","values":["n1"]}]}]}})";
  const auto empty = api::json::object(),
             allocated = api::json::parse(R"({"status":{)" + allocation + "}}").as_object();
  const auto check = [&](const api::json::object& old, const std::string& status, const std::string& grant) {
    w.about("resource.k8s.io", "resourceclaims", "ResourceClaim");
    w.set(R"({"status":{)" + status + "}}");
    w.req.subresource = "status";
    w.req.old = &old;
    w.req.may = &may;
    granted = grant;
    return w.checked().empty();
  };
  EXPECT_FALSE(check(empty, allocation, ""));
  EXPECT_TRUE(check(empty, allocation, "update resourceclaims/binding "));
  EXPECT_TRUE(check(allocated, allocation, ""));
  const auto reported = allocation + R"(,"devices":[{"driver":"d","device":"x"}])";
  EXPECT_TRUE(check(allocated, reported, "arbitrary-node:patch resourceclaims/driver d"));
  EXPECT_FALSE(check(allocated, reported, "arbitrary-node:patch resourceclaims/driver other"));
  w.req.by.name = "system:serviceaccount:n:driver";
  w.req.by.extra["authentication.kubernetes.io/node-name"] = {"n2"};
  EXPECT_FALSE(check(allocated, reported, "associated-node:update resourceclaims/driver d"));
  w.req.by.extra["authentication.kubernetes.io/node-name"] = {"n1"};
  EXPECT_TRUE(check(allocated, reported, "associated-node:update resourceclaims/driver d"));
}

} // namespace troupe::policies::admission
