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

} // namespace troupe::policies::admission
