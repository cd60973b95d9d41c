#include "policies/api/node_features.hpp"
#include "policies/api/pod.hpp"
#include <algorithm>

namespace troupe::api {

namespace {

template <class Predicate> bool any_container(corev1::pod_spec spec, Predicate matches) {
  return spec.init_containers().find_if(matches) || spec.containers().find_if(matches);
}

/// Includes lifecycle hooks, which have the same fields as probes.
template <class Predicate> bool any_probe(corev1::pod_spec spec, Predicate matches) {
  return any_container(spec, [&](corev1::container c) {
    return matches(c.startup_probe()) || matches(c.readiness_probe()) || matches(c.liveness_probe()) ||
           matches(c.lifecycle().post_start().document()) || matches(c.lifecycle().pre_stop().document());
  });
}

template <class Source> bool has_item_owner(Source source) {
  return static_cast<bool>(source.items().find_if([](auto item) { return item.user().has_value(); }));
}

template <class Source> bool has_file_owner(Source source) { return source.default_user() || has_item_owner(source); }

bool uses_file_owners(corev1::pod_spec spec) {
  for (const auto volume : spec.volumes()) {
    if (has_file_owner(volume.config_map()) || has_file_owner(volume.secret()) ||
        has_file_owner(volume.downward_api()) || volume.projected().default_user())
      return true;
    for (const auto each : volume.projected().sources())
      if (has_item_owner(each.config_map()) || has_item_owner(each.secret()) || has_item_owner(each.downward_api()) ||
          each.service_account_token().user() || each.cluster_trust_bundle().user() || each.pod_certificate().user())
        return true;
  }
  return false;
}

bool uses_pod_certificates(corev1::pod_spec spec) {
  for (const auto volume : spec.volumes())
    for (const auto source : volume.projected().sources())
      if (source.pod_certificate()) return true;
  return false;
}

bool uses_stop_signals(corev1::pod_spec spec) {
  return any_container(spec, [](corev1::container c) { return c.lifecycle().stop_signal().has_value(); });
}

bool uses_grpc_tls(corev1::pod_spec spec) {
  return any_probe(spec, [](corev1::probe probe) { return probe.grpc().mode() == "TLS"; });
}

bool uses_http2(corev1::pod_spec spec) {
  return any_probe(spec, [](corev1::probe probe) { return probe.http_get().protocol() == "HTTP2"; });
}

bool uses_restart_all(corev1::pod_spec spec) {
  const auto restarts_all = [](auto rule) { return rule.action() == "RestartAllContainers"; };
  return any_container(
      spec, [&](corev1::container c) { return static_cast<bool>(c.restart_policy_rules().find_if(restarts_all)); });
}

struct node_feature {
  std::string_view name;
  bool (*is_used_by)(corev1::pod_spec) = nullptr;
  bool in_first_release = false;       ///< Troupe 0.1.0 has the feature, although it declares nothing.
  bool declared_by_kubernetes = false; ///< If false, a stock kubelet is assumed to have the feature.
};

constexpr std::string_view pod_level_resize = "InPlacePodLevelResourcesVerticalScaling";
constexpr std::string_view init_container_resize = "InPlacePodVerticalScalingInitContainers";

constexpr node_feature node_feature_table[] = {
    {"AtomicWriteVolumeUserFields", uses_file_owners},
    {"ContainerStopSignals", uses_stop_signals},
    {"DRAExtendedResource"},
    {"GRPCContainerProbeTLS", uses_grpc_tls},
    {"H2CContainerProbe", uses_http2},
    {.name = pod_level_resize, .in_first_release = true, .declared_by_kubernetes = true},
    {.name = init_container_resize, .in_first_release = true, .declared_by_kubernetes = true},
    {"PodCertificateRequest", uses_pod_certificates},
    {.name = "RestartAllContainersOnContainerExits",
     .is_used_by = uses_restart_all,
     .in_first_release = true,
     .declared_by_kubernetes = true},
};
static_assert(std::ranges::is_sorted(node_feature_table, {}, &node_feature::name));

bool is_resized(corev1::resource_requirements before, corev1::resource_requirements after) {
  for (const std::string_view resource : {"cpu", "memory"})
    if (before.requests()[resource] != after.requests()[resource] ||
        before.limits()[resource] != after.limits()[resource])
      return true;
  return false;
}

} // namespace

feature_names declared_features() {
  feature_names out;
  for (const auto& feature : node_feature_table)
    out.push_back(feature.name);
  return out;
}

bool node_supports(corev1::node node, std::string_view feature) {
  const auto* known = std::ranges::find(node_feature_table, feature, &node_feature::name);
  if (known != std::end(node_feature_table)) {
    const auto version = troupe_version_of(node);
    // After a rollback to 0.1.0, the Node still has the list of the newer kubelet.
    if (version == first_release) return known->in_first_release;
    if (!known->declared_by_kubernetes && version.empty()) return true;
  }
  const auto declared = node.status().declared_features();
  return std::find(declared.begin(), declared.end(), feature) != declared.end();
}

bool have_same_features(corev1::node a, corev1::node b) {
  return a.status().node_info().kubelet_version() == b.status().node_info().kubelet_version() &&
         a.status().declared_features().document() == b.status().declared_features().document();
}

feature_names features_to_run(corev1::pod_spec spec) {
  feature_names out;
  for (const auto& feature : node_feature_table)
    if (feature.is_used_by && feature.is_used_by(spec)) out.push_back(feature.name);
  return out;
}

feature_names features_after_first_release(corev1::pod_spec spec) {
  feature_names out;
  for (const auto& feature : node_feature_table)
    if (!feature.in_first_release && feature.is_used_by && feature.is_used_by(spec)) out.push_back(feature.name);
  return out;
}

feature_names features_to_resize(corev1::pod_spec before, corev1::pod_spec after) {
  feature_names out;
  if (is_resized(before.resources(), after.resources())) out.push_back(pod_level_resize);
  const auto is_resized_init = [&](corev1::container c) {
    const auto old = before.init_containers().find_if([&](auto each) { return each.name() == c.name(); });
    return !is_sidecar(c) && is_resized(old.resources(), c.resources());
  };
  if (after.init_containers().find_if(is_resized_init)) out.push_back(init_container_resize);
  return out;
}

} // namespace troupe::api
