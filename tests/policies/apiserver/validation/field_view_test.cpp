#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/validation/report.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::validation {

TEST(field_view, keeps_its_path_after_its_parents_are_destroyed) {
  const auto port = corev1::pod_field(no_object).spec().containers()[2].ports()[70'000];
  EXPECT_EQ(port.host_ip().text(), "spec.containers[2].ports[70000].hostIP");
  EXPECT_EQ(port.index(), 70'000U);
}

TEST(field_view, combines_with_written_paths) {
  const auto selector = corev1::pod_template_spec_field(spec_at / "template", no_object).spec().node_selector();
  EXPECT_EQ(selector.key("zone").text(), "spec.template.spec.nodeSelector[zone]");
}

TEST(field_view, distinguishes_missing_null_and_empty) {
  const auto document = json::parse(R"({"hostname": "", "subdomain": null, "priority": "high"})");
  const corev1::pod_spec_field spec(spec_at, &document);
  EXPECT_TRUE(spec.hostname().is_set());
  EXPECT_FALSE(spec.subdomain().is_set());
  EXPECT_NE(spec.subdomain().raw(), nullptr);
  EXPECT_EQ(spec.node_name().raw(), nullptr);
  EXPECT_EQ(spec.node_name()->size(), 0U);
  EXPECT_EQ(spec.priority().value_or(7), 7);
}

TEST(field_view, skips_null_items_and_reports_the_original_index) {
  const auto document = json::parse(R"({"ephemeralContainers": [null, {"name": "a"}, null]})");
  api::field_errors errors;
  report out(errors);
  for (const auto& container : corev1::pod_spec_field(spec_at, &document).ephemeral_containers())
    out.duplicate(field_cast<corev1::container_field>(container).name());
  ASSERT_EQ(errors.size(), 1U);
  EXPECT_EQ(errors[0].field, "spec.ephemeralContainers[1].name");
  EXPECT_EQ(errors[0].value, "\"a\"");
}

} // namespace troupe::policies::validation
