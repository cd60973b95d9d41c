#include "policies/api/image_reference.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"

namespace troupe::policies::defaulting {

namespace {

constexpr int readable_by_all = 0644;

void set_downward_items(json::object& source) {
  each(source, "items", [](json::object& item) {
    if (auto* field = object_in(item, "fieldRef")) fill_blank(*field, "apiVersion", "v1");
    if (auto* resource = object_in(item, "resourceFieldRef")) fill_absent(*resource, "divisor", "0");
  });
}

void set_projected(json::object& projected) {
  fill_absent(projected, "defaultMode", readable_by_all);
  each(projected, "sources", [](json::object& source) {
    if (auto* token = object_in(source, "serviceAccountToken")) fill_absent(*token, "expirationSeconds", 3600);
    if (auto* downward = object_in(source, "downwardAPI")) set_downward_items(*downward);
  });
}

bool has_source(const json::object& volume) {
  for (auto& member : volume)
    if (member.key() != "name" && !member.value().is_null()) return true;
  return false;
}

} // namespace

void set_claim_spec(json::object& spec) {
  fill_absent(spec, "volumeMode", "Filesystem");
  if (auto* resources = object_in(spec, "resources")) {
    normalize_quantities(*resources, "limits");
    normalize_quantities(*resources, "requests");
  }
}

void set_volume_source(json::object& source) {
  if (auto* host_path = object_in(source, "hostPath")) fill_absent(*host_path, "type", "");
  if (auto* iscsi = object_in(source, "iscsi")) fill_blank(*iscsi, "iscsiInterface", "default");
  if (auto* rbd = object_in(source, "rbd")) {
    fill_blank(*rbd, "pool", "rbd");
    fill_blank(*rbd, "user", "admin");
    fill_blank(*rbd, "keyring", "/etc/ceph/keyring");
  }
  if (auto* azure = object_in(source, "azureDisk")) {
    fill_absent(*azure, "cachingMode", "ReadWrite");
    fill_absent(*azure, "fsType", "ext4");
    fill_absent(*azure, "readOnly", false);
    fill_absent(*azure, "kind", "Shared");
  }
  if (auto* scale_io = object_in(source, "scaleIO")) {
    fill_blank(*scale_io, "storageMode", "ThinProvisioned");
    fill_blank(*scale_io, "fsType", "xfs");
  }
}

void set_volume(json::object& volume) {
  if (!has_source(volume)) volume["emptyDir"].emplace_object();
  for (auto name : {"secret", "configMap", "downwardAPI"})
    if (auto* source = object_in(volume, name)) fill_absent(*source, "defaultMode", readable_by_all);
  if (auto* downward = object_in(volume, "downwardAPI")) set_downward_items(*downward);
  if (auto* projected = object_in(volume, "projected")) set_projected(*projected);
  if (auto* memory = object_in(volume, "emptyDir"))
    if (auto* limit = memory->if_contains("sizeLimit")) normalize_quantity(*limit);
  if (auto* ephemeral = object_in(volume, "ephemeral"))
    if (auto* claim = object_in(*ephemeral, "volumeClaimTemplate"))
      if (auto* spec = object_in(*claim, "spec")) set_claim_spec(*spec);
  set_volume_source(volume);
}

void set_persistent_volume_claim(json::object& body) {
  fill_blank(api::ensure_object(body, {"status"}), "phase", "Pending");
  if (auto* spec = object_in(body, "spec")) set_claim_spec(*spec);
}

namespace {

/// True if the image has the tag "latest": named so, or neither tag nor digest. What is no reference has no tag.
bool is_latest(std::string_view image) {
  auto parsed = oci::parse_reference(image);
  return parsed && parsed->tag == "latest";
}

void set_http_get(json::object& handler) {
  if (auto* http = object_in(handler, "httpGet")) {
    fill_blank(*http, "path", "/");
    fill_blank(*http, "scheme", "HTTP");
  }
}

void set_probe(json::object& container, std::string_view name) {
  auto* probe = object_in(container, name);
  if (!probe) return;
  fill_zero(*probe, "timeoutSeconds", 1);
  fill_zero(*probe, "periodSeconds", 10);
  fill_zero(*probe, "successThreshold", 1);
  fill_zero(*probe, "failureThreshold", 3);
  set_http_get(*probe);
  if (auto* grpc = object_in(*probe, "grpc")) fill_absent(*grpc, "service", "");
}

void set_environment(json::object& variable) {
  auto* source = object_in(variable, "valueFrom");
  if (!source) return;
  if (auto* field = object_in(*source, "fieldRef")) fill_blank(*field, "apiVersion", "v1");
  if (auto* file = object_in(*source, "fileKeyRef")) fill_absent(*file, "optional", false);
  if (auto* resource = object_in(*source, "resourceFieldRef")) fill_absent(*resource, "divisor", "0");
}

void set_container(json::object& container) {
  if (blank(container, "imagePullPolicy"))
    container["imagePullPolicy"] = is_latest(corev1::container(container).image()) ? "Always" : "IfNotPresent";
  fill_blank(container, "terminationMessagePath", "/dev/termination-log");
  fill_blank(container, "terminationMessagePolicy", "File");
  each(container, "ports", [](json::object& port) { fill_blank(port, "protocol", "TCP"); });
  each(container, "env", set_environment);
  if (auto* resources = need_object(container, "resources")) {
    normalize_quantities(*resources, "limits");
    normalize_quantities(*resources, "requests");
  }
  for (auto name : {"livenessProbe", "readinessProbe", "startupProbe"})
    set_probe(container, name);
  if (auto* lifecycle = object_in(container, "lifecycle"))
    for (auto name : {"postStart", "preStop"})
      if (auto* handler = object_in(*lifecycle, name)) set_http_get(*handler);
}

/// A limit without a request is also the request; pods only, since LimitRange may still change templates' pods.
void copy_limits(json::object& container) {
  auto* resources = object_in(container, "resources");
  if (!resources || absent(*resources, "limits")) return;
  auto* requests = need_object(*resources, "requests");
  auto* limits = object_in(*resources, "limits");
  if (!requests || !limits) return;
  for (auto& limit : *limits)
    if (!requests->contains(limit.key())) (*requests)[limit.key()] = limit.value();
}

/// The single form and the list form of a pod's address; the single one wins where they differ.
void align_address(json::object& status, std::string_view single, std::string_view list) {
  auto address = std::string(api::string_at(status, {single}));
  auto* addresses = array_in(status, list);
  auto first = addresses && !addresses->empty() ? std::string(corev1::pod_ip((*addresses)[0]).ip()) : std::string();
  if (address.empty() && !first.empty())
    status[single] = first;
  else if (!address.empty() && address != first)
    status[list] = json::array{json::object{{"ip", address}}};
}

} // namespace

void set_pod_spec_defaults(json::object& spec) {
  fill_blank(spec, "dnsPolicy", "ClusterFirst");
  fill_blank(spec, "restartPolicy", "Always");
  if (absent(spec, "securityContext")) spec["securityContext"].emplace_object();
  fill_absent(spec, "terminationGracePeriodSeconds", 30);
  fill_blank(spec, "schedulerName", "default-scheduler");
  if (blank(spec, "serviceAccountName") && !blank(spec, "serviceAccount"))
    spec["serviceAccountName"] = json::value(spec["serviceAccount"]);
  else if (!blank(spec, "serviceAccountName"))
    spec["serviceAccount"] = json::value(spec["serviceAccountName"]);
  for (auto list : {"containers", "initContainers", "ephemeralContainers"})
    each(spec, list, set_container);
  each(spec, "volumes", [](json::object& volume) {
    set_volume(volume);
    if (auto* image = object_in(volume, "image"))
      fill_blank(*image, "pullPolicy",
                 is_latest(corev1::image_volume_source(image).reference()) ? "Always" : "IfNotPresent");
  });
  normalize_quantities(spec, "overhead");
}

void set_pod(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  set_pod_spec_defaults(*spec);
  fill_absent(*spec, "enableServiceLinks", true);
  if (corev1::pod_spec(spec).termination_grace_period_seconds().value_or(0) < 0)
    (*spec)["terminationGracePeriodSeconds"] = 1;
  bool host_network = corev1::pod_spec(spec).host_network();
  for (auto list : {"containers", "initContainers"})
    each(*spec, list, [&](json::object& container) {
      copy_limits(container);
      if (!host_network) return;
      each(container, "ports", [](json::object& port) {
        if (zero(port, "hostPort") && !zero(port, "containerPort"))
          port["hostPort"] = json::value(port["containerPort"]);
      });
    });
  if (auto* resources = object_in(*spec, "resources"))
    for (auto list : {"limits", "requests"})
      normalize_quantities(*resources, list);
  if (auto* status = object_in(body, "status")) {
    align_address(*status, "podIP", "podIPs");
    align_address(*status, "hostIP", "hostIPs");
  }
}

} // namespace troupe::policies::defaulting
