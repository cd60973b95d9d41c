#include "policies/cluster/k3s/chart_versions.hpp"
#include "policies/api/json.hpp"
#include "policies/framework/helm_types.hpp"
#include "policies/text/gzip.hpp"

namespace troupe::policies::k3s {

bool lacks_chart_version(view object) {
  if (object["apiVersion"] != helm::api_version || object["kind"] != "HelmChart") return false;
  if (object["spec.version"] != "" || object["spec.chartContent"] != "") return false;
  const auto chart = object["spec.chart"].text();
  if (chart.starts_with("oci://")) return !kubectl::has(chart.substr(chart.rfind('/')), ":");
  return !chart.empty() && !kubectl::has(chart, "://");
}

std::string deployed_version(view chart, const std::vector<json::value>& objects) {
  constexpr std::size_t release_bytes_max = 64 << 20;
  const auto ns = chart["spec.targetNamespace"].text(chart["metadata.namespace"].text());
  view newest;
  const auto revision = [](view secret) { return kubectl::parse_integer(secret["metadata.labels.version"].text()); };
  for (const view each : objects)
    if (each["type"] == "helm.sh/release.v1" && each["metadata.namespace"] == ns &&
        each["metadata.labels.name"] == chart["metadata.name"].text() && each["metadata.labels.status"] == "deployed" &&
        revision(each) > revision(newest))
      newest = each;
  // Helm encodes the release, and the Secret encodes it again.
  const auto packed = text::decode_base64(text::decode_base64(newest["data.release"].text()).value_or("")).value_or("");
  const auto release = api::parse_or_null(text::gunzip(packed, release_bytes_max).value_or(""));
  return view(release)["chart.metadata.version"].text();
}

} // namespace troupe::policies::k3s
