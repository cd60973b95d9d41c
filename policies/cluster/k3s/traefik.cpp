#include "policies/cluster/k3s/traefik.hpp"
#include "policies/api/cli/portable.hpp"
#include <algorithm>

namespace troupe::policies::k3s {

namespace {

bool is_traefik_chart(view object) {
  return object["kind"] == "HelmChart" && object["metadata.name"] == "traefik" &&
         object["metadata.namespace"] == "kube-system";
}

bool needs_traefik(view object) {
  if (object["kind"] == "GatewayClass") return object["spec.controllerName"] == "traefik.io/gateway-controller";
  if (object["kind"] == "Ingress")
    return object["metadata.annotations"].member("traefik.ingress.kubernetes.io/router.middlewares") != "";
  // The chart creates an IngressRoute for its dashboard.
  return is_traefik_group(kubectl::cut(object["apiVersion"].text(), "/").first) &&
         !kubectl::is_from_bundled_release(object);
}

/// k3s names its archives like "traefik-39.0.701+up39.0.7.tgz". Those of k3s 1.24 and earlier lack the second version.
std::string public_chart_version(view chart) {
  return kubectl::cut(kubectl::cut(chart["spec.chart"].text(), "+up").second, ".tgz").first;
}

} // namespace

bool is_traefik_group(std::string_view group) { return group == "traefik.io" || group == "traefik.containo.us"; }

bool installs_traefik(view object) { return is_traefik_chart(object) && !kubectl::is_bundled_chart(object); }

std::string use_public_traefik_chart(std::vector<json::value>& objects) {
  const auto chart = std::ranges::find_if(
      objects, [](view each) { return is_traefik_chart(each) && kubectl::is_bundled_chart(each); });
  if (chart == objects.end() || std::ranges::none_of(objects, needs_traefik)) return {};
  auto version = public_chart_version(*chart);
  if (version.empty()) return {};
  kubectl::place(*chart, "spec.repo") = "https://traefik.github.io/charts";
  kubectl::place(*chart, "spec.chart") = "traefik";
  kubectl::place(*chart, "spec.version") = version;
  // Only the chart of k3s reads this value.
  if (const auto registry = view(*chart)["spec.set"].member("global.systemDefaultRegistry").text(); !registry.empty())
    kubectl::object_place(*chart, "spec.set")["image.registry"] = registry;
  return version;
}

} // namespace troupe::policies::k3s
