#include "policies/api/cli/manifests.hpp"
#include "policies/cluster/k3s/chart_versions.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::k3s {

TEST(K3sChartVersions, TagsAndArchivesAreVersions) {
  const auto chart = [](const std::string& spec) {
    return kubectl::read_document("{apiVersion: helm.cattle.io/v1, kind: HelmChart, spec: {" + spec + "}}");
  };
  for (const auto* spec : {"chart: a", "chart: 'oci://host:5000/a'"}) {
    const auto object = chart(spec);
    EXPECT_TRUE(lacks_chart_version(object)) << spec;
    EXPECT_EQ(deployed_version(object, {}), "");
  }
  for (const auto* spec : {"chart: a, version: v1", "chart: 'oci://host/a:1'", "chart: 'https://host/a.tgz'"}) {
    const auto object = chart(spec);
    EXPECT_FALSE(lacks_chart_version(object)) << spec;
  }
}

} // namespace troupe::policies::k3s
