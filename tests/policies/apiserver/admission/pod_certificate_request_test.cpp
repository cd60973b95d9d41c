#include "tests/policies/apiserver/admission/world.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::admission {
namespace {

struct pod_request_world : world {
  pod_request_world() {
    about("certificates.k8s.io", "podcertificaterequests", "PodCertificateRequest");
    req.by = {"system:node:m", {"system:nodes"}};
    nodes["m"] = make(R"({"metadata":{"name":"m","uid":"1"}})");
    accounts["s"] = make(R"({"metadata":{"name":"s","uid":"2"}})");
    pods["p"] = make(R"({"metadata":{"name":"p","uid":"3"},"spec":{"nodeName":"m","serviceAccountName":"s",
        "volumes":[{"projected":{"sources":[{"podCertificate":{"signerName":"a.io/ca"}}]}}]}})");
    pods["far"] = make(R"({"metadata":{"uid":"3"},"spec":{"nodeName":"x"}})");
    pods["mirror"] = make(R"({"metadata":{"uid":"3","annotations":{"kubernetes.io/config.mirror":"x"}},
        "spec":{"nodeName":"m"}})");
    set(R"({"spec":{"signerName":"a.io/ca","nodeName":"m","nodeUID":"1","serviceAccountName":"s",
        "serviceAccountUID":"2","podName":"p","podUID":"3"}})");
  }
};

TEST(pod_request_admission, a_node_requests_only_what_its_own_pods_mount) {
  EXPECT_EQ(pod_request_world().mutated(), "");
  for (const auto& [field, value, error] :
       std::vector<std::array<const char*, 3>>{{"nodeName", "x", "not the requesting node"},
                                               {"nodeUID", "x", "spec.nodeUID"},
                                               {"podUID", "x", "spec.podUID"},
                                               {"serviceAccountUID", "x", "spec.serviceAccountUID"},
                                               {"serviceAccountName", "default", "does not use"},
                                               {"podName", "x", "not found"},
                                               {"podName", "far", "is not running on"},
                                               {"podName", "mirror", "is a mirror pod"},
                                               {"signerName", "b.io/ca", "has no podCertificate source"}}) {
    pod_request_world w;
    api::set_at(w.body, {"spec", field}, value);
    EXPECT_THAT(w.mutated(), ::testing::HasSubstr(error));
  }
}

TEST(pod_request_admission, a_role_can_allow_another_signer) {
  pod_request_world w;
  const permission may = [](auto verb, const auto& type, auto, auto name) {
    return verb == "request-serviceaccounts-podcertificate-signer" && type.resource == "b.io:ca" && name == "s";
  };
  w.req.may = &may;
  api::set_at(w.body, {"spec", "signerName"}, "b.io/ca");
  EXPECT_EQ(w.mutated(), "");
}

TEST(pod_request_admission, signing_needs_the_permission_and_a_current_certificate) {
  pod_request_world w;
  w.req.what = operation::update;
  w.req.subresource = "status";
  w.set_old(api::json::serialize(w.body));
  EXPECT_EQ(w.checked(), "");
  api::set_at(w.body, {"status", "notBefore"}, "2026-01-01T11:56:00Z");
  EXPECT_THAT(w.checked(), ::testing::HasSubstr("not permitted to \"sign\""));
  const permission may = [](auto verb, const auto&, auto, auto name) { return verb == "sign" && name == "a.io/*"; };
  w.req.may = &may;
  EXPECT_EQ(w.checked(), "");
  w.req.now += std::chrono::minutes(1);
  EXPECT_THAT(w.checked(), ::testing::HasSubstr("within 5 minutes"));
}

} // namespace
} // namespace troupe::policies::admission
