#include "policies/api/cli/manifests.hpp"
#include "policies/cluster/k3s/traefik.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::k3s {
namespace {

std::vector<json::value> traefik_chart_and(const std::string& other, const std::string& version = "3.0.1+up3.0.0") {
  return {kubectl::read_document("{kind: HelmChart, metadata: {name: traefik, namespace: kube-system}, spec: {set: "
                                 "{global.systemDefaultRegistry: mirror.test}, chart: "
                                 "'https://%{KUBERNETES_API}%/static/charts/traefik-" +
                                 version + ".tgz'}}"),
          kubectl::read_document(other)};
}

TEST(K3sTraefik, OnlyItsOwnFeaturesKeepIt) {
  const std::pair<const char*, bool> cases[] = {
      {"{apiVersion: traefik.io/v1alpha1}", true},
      {"{apiVersion: traefik.containo.us/v1alpha1}", true},
      {"{kind: GatewayClass, spec: {controllerName: traefik.io/gateway-controller}}", true},
      {"{kind: Ingress, metadata: {annotations: {traefik.ingress.kubernetes.io/router.middlewares: a@file}}}", true},
      {"{kind: Ingress, spec: {ingressClassName: traefik}}", false},
      {"{apiVersion: traefik.io/v1alpha1, metadata: {annotations: {meta.helm.sh/release-name: traefik, "
       "meta.helm.sh/release-namespace: kube-system}}}",
       false}};
  for (const auto& [other, is_kept] : cases) {
    auto objects = traefik_chart_and(other);
    EXPECT_EQ(use_public_traefik_chart(objects), is_kept ? "3.0.0" : "") << other;
    EXPECT_EQ(installs_traefik(objects[0]), is_kept) << other;
    EXPECT_EQ(view(objects[0])["spec.set"].member("image.registry").text(), is_kept ? "mirror.test" : "") << other;
  }
}

TEST(K3sTraefik, AChartWithoutAPublicVersionIsNotKept) {
  auto objects = traefik_chart_and("{apiVersion: traefik.containo.us/v1alpha1}", "10.19.300");
  EXPECT_EQ(use_public_traefik_chart(objects), "");
  EXPECT_FALSE(installs_traefik(objects[0]));
}

} // namespace
} // namespace troupe::policies::k3s
