#include "tests/policies/apiserver/strategy/documents.hpp"

namespace troupe::policies::strategy {

TEST(subresource_metadata, changes_only_through_the_main_resource) {
  const api::group_version_kind types[] = {
      {"", "v1", "Pod"},
      {"admissionregistration.k8s.io", "v1", "ValidatingAdmissionPolicy"},
      {"apiregistration.k8s.io", "v1", "APIService"},
      {"flowcontrol.apiserver.k8s.io", "v1", "FlowSchema"},
      {"flowcontrol.apiserver.k8s.io", "v1", "PriorityLevelConfiguration"},
      {"networking.k8s.io", "v1", "ServiceCIDR"},
      {"resource.k8s.io", "v1", "ResourceClaim"},
      {"storage.k8s.io", "v1", "VolumeAttachment"},
  };
  fixture f;
  const auto old = parse(R"({"metadata":{"name":"a","finalizers":["a.io/b"]},"spec":{}})");
  const auto sent = parse(R"({"metadata":{"name":"a","labels":{"a":"b"},"annotations":{"a":"b"},
"ownerReferences":[{"name":"o"}]},"spec":{}})");
  for (const auto& type : types) {
    SCOPED_TRACE(type.kind);
    auto partial = sent, whole = sent;
    prepare_for_update(type, type.kind == "Pod" ? "resize" : "status", partial, old, f.ctx);
    prepare_for_update(type, "", whole, old, f.ctx);
    for (const std::string_view field : {"labels", "annotations", "finalizers", "ownerReferences"}) {
      EXPECT_EQ(at(partial, {"metadata", field}), at(old, {"metadata", field}));
      EXPECT_EQ(at(whole, {"metadata", field}), at(sent, {"metadata", field}));
    }
  }
}

} // namespace troupe::policies::strategy
