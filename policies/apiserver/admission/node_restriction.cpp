#include "policies/apiserver/admission/node_restriction.hpp"
#include "policies/api/pod_certificates.hpp"
#include "policies/api/pod_references.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <optional>

// The part of NodeRestriction that lets signers trust the pod, ServiceAccount and node in a PodCertificateRequest.
namespace troupe::policies::admission {

void find_certificate_subjects(const request& req, references& out);
[[nodiscard]] outcome check_certificate_subjects(const request& req, const lookup& view, std::string_view node);

namespace {

struct certificate_subject {
  reference object;
  std::string_view uid_field;
};

std::array<certificate_subject, 3> certificate_subjects(const request& req) {
  const auto name = [&](std::string_view field) { return std::string(api::string_at(*req.object, {"spec", field})); };
  return {{{{types::nodes, {"", name("nodeName")}}, "nodeUID"},
           {{types::pods, {req.ns, name("podName")}}, "podUID"},
           {{types::service_accounts, {req.ns, name("serviceAccountName")}}, "serviceAccountUID"}}};
}

outcome check_certificate_pod(const request& req, const api::object& pod, std::string_view node) {
  const auto deny = [&](std::string_view reason) {
    return refuse(req, fmt::format("pod \"{}\" {}", pod.key().text(), reason));
  };
  const auto spec = corev1::pod(pod).spec();
  if (spec.node_name() != node) return deny(fmt::format("is not running on node \"{}\"", node));
  if (authorization::is_mirror_pod(pod.body())) return deny("is a mirror pod");
  const auto account = api::string_at(*req.object, {"spec", "serviceAccountName"});
  if (spec.service_account_name() != account) return deny(fmt::format("does not use service account \"{}\"", account));
  const auto signer = api::string_at(*req.object, {"spec", "signerName"});
  for (const auto volume : spec.volumes())
    for (const auto source : volume.projected().sources())
      if (source.pod_certificate() && source.pod_certificate().signer_name() == signer) return {};
  // RBAC would read a slash as the start of a subresource.
  const api::group_resource as_resource{req.resource.group, text::replace_all(signer, "/", ":")};
  if (req.may && (*req.may)("request-serviceaccounts-podcertificate-signer", as_resource, req.ns, account)) return {};
  return deny(fmt::format("has no podCertificate source for signer \"{}\"", signer));
}

} // namespace

void find_certificate_subjects(const request& req, references& out) {
  if (!creates(req, trust::pod_requests_type)) return;
  for (const auto& subject : certificate_subjects(req))
    if (!subject.object.key.name.empty()) out.push_back(subject.object);
}

outcome check_certificate_subjects(const request& req, const lookup& view, std::string_view node) {
  if (!creates(req, trust::pod_requests_type)) return refuse(req, "a node can only create PodCertificateRequests");
  if (const auto named = api::string_at(*req.object, {"spec", "nodeName"}); named != node)
    return refuse(req, fmt::format(R"(spec.nodeName is "{}", which is not the requesting node "{}")", named, node));
  for (const auto& [object, uid_field] : certificate_subjects(req)) {
    const auto found = view.find(object.type, object.key);
    if (!found) return api::failure(api::not_found(object.type, object.key.name));
    if (found->uid() != api::string_at(*req.object, {"spec", uid_field}))
      return refuse(req, fmt::format("spec.{} is not the current UID of \"{}\"", uid_field, object.key.name));
    if (object.type != types::pods) continue;
    if (auto done = check_certificate_pod(req, *found, node); !done) return done;
  }
  return {};
}

namespace {

/// Whether a volume of the pod projects a token for the audience. An empty audience is the API server.
bool takes_token_for(corev1::pod pod, std::string_view audience) {
  for (const auto volume : pod.spec().volumes())
    for (const auto source : volume.projected().sources())
      if (const auto token = source.service_account_token(); token && token.audience() == audience) return true;
  return false;
}

authenticationv1::token_request_spec token_spec(const request& req) {
  return authenticationv1::token_request(req.object).spec();
}

/// The way from a volume of the pod to its driver, as far as it is known: each object leads to the next one.
std::vector<reference> way_to_driver(const request& req, const lookup& view, corev1::pod pod, corev1::volume volume) {
  auto driver = [](std::string_view name) { return reference{types::drivers, {"", std::string(name)}, false}; };
  if (auto own = volume.csi().driver(); !own.empty()) return {driver(own)};
  std::string claim(volume.persistent_volume_claim().claim_name());
  if (volume.ephemeral()) claim = fmt::format("{}-{}", pod.name(), volume.name());
  if (claim.empty()) return {};
  std::vector<reference> out{{types::claims, {req.ns, claim}, false}};
  auto found = view.find(types::claims, out.back().key);
  auto name = found ? corev1::persistent_volume_claim(*found).spec().volume_name() : std::string_view();
  if (name.empty()) return out;
  out.push_back({types::volumes, {"", std::string(name)}, false});
  found = view.find(types::volumes, out.back().key);
  if (auto by = found ? corev1::persistent_volume(*found).spec().csi().driver() : std::string_view(); !by.empty())
    out.push_back(driver(by));
  return out;
}

/// Whether a CSI driver of the pod's volumes requests a token for the audience.
bool driver_takes_token_for(const request& req, const lookup& view, corev1::pod pod, std::string_view audience) {
  for (const auto volume : pod.spec().volumes()) {
    const auto way = way_to_driver(req, view, pod, volume);
    if (const auto driver = way.empty() ? nullptr : view.find(types::drivers, way.back().key))
      for (const auto token : storagev1::csi_driver(*driver).spec().token_requests())
        if (token.audience() == audience) return true;
  }
  return false;
}

} // namespace

void find_token_takers(const request& req, const lookup& view, references& out) {
  if (!is_about(req, types::service_accounts, "token") || !req.by.name.starts_with("system:node:")) return;
  const auto pod = view.find(types::pods, {req.ns, std::string(token_spec(req).bound_object_ref().name())});
  if (!pod || takes_token_for(*pod, token_spec(req).audiences()[0])) return;
  for (const auto volume : corev1::pod(*pod).spec().volumes())
    for (auto& each : way_to_driver(req, view, *pod, volume))
      out.push_back(each);
}

outcome check_token_audience(const request& req, const lookup& view, const api::object& pod) {
  const auto audiences = token_spec(req).audiences();
  if (audiences.size() > 1) return refuse(req, "node may only request 0 or 1 audiences");
  auto wanted = audiences[0];
  if (takes_token_for(pod.body(), wanted) || driver_takes_token_for(req, view, pod, wanted)) return {};
  constexpr std::string_view verb = "request-serviceaccounts-token-audience";
  if (!wanted.empty() && req.may && (*req.may)(verb, {"", std::string(wanted)}, req.ns, req.name)) return {};
  return refuse(req, fmt::format("audience \"{}\" not found in pod spec volume, {} is not authorized to request tokens "
                                 "for this audience",
                                 wanted, req.by.name));
}

namespace {

/// The node that asks; nothing for other users, and an empty name for a node without one.
std::optional<std::string_view> asking_node(const user& by) {
  constexpr std::string_view prefix = "system:node:";
  bool member = std::find(by.groups.begin(), by.groups.end(), "system:nodes") != by.groups.end();
  if (!member || !by.name.starts_with(prefix)) return {};
  return std::string_view(by.name).substr(prefix.size());
}

/// The operation as Kubernetes writes it.
std::string_view word(operation what) {
  constexpr std::string_view words[] = {"CREATE", "UPDATE", "DELETE", "CONNECT"};
  return words[static_cast<std::size_t>(what)];
}

std::string_view node_of(corev1::pod pod) { return pod.spec().node_name(); }

/// A mirror pod belongs to its node, so that it goes with it.
outcome check_owner(const request& req, const lookup& view, std::string_view node) {
  const auto owners = corev1::pod(req.object).metadata().owner_references();
  if (owners.size() > 1)
    return refuse(req,
                  fmt::format("node \"{}\" can only create pods with a single owner reference set to itself", node));
  const auto owner = owners[0];
  if (owner.api_version() != "v1" || owner.kind() != "Node" || owner.name() != node)
    return refuse(req, fmt::format("node \"{}\" can only create pods with an owner reference set to itself", node));
  if (!owner.controller().value_or(false))
    return refuse(
        req, fmt::format("node \"{}\" can only create pods with a controller owner reference set to itself", node));
  if (owner.block_owner_deletion().value_or(false))
    return refuse(req, fmt::format("node \"{}\" must not set blockOwnerDeletion on an owner reference", node));
  auto object = view.find(types::nodes, {"", std::string(node)});
  if (!object) return api::failure(api::not_found({"", "nodes"}, node));
  if (auto uid = owner.uid(); uid != object->uid())
    return refuse(req, fmt::format("node {} UID mismatch: expected {} got {}", node, uid, object->uid()));
  return {};
}

outcome check_new_pod(const request& req, const lookup& view, std::string_view node) {
  constexpr std::string_view mirror = "kubernetes.io/config.mirror";
  if (!authorization::is_mirror_pod(*req.object))
    return refuse(
        req, fmt::format("pod does not have \"{}\" annotation, node \"{}\" can only create mirror pods", mirror, node));
  if (node_of(req.object) != node)
    return refuse(req, fmt::format("node \"{}\" can only create pods with spec.nodeName set to itself", node));
  if (auto done = check_owner(req, view, node); !done) return done;
  if (const auto resource = authorization::first_api_reference(*req.object); !resource.empty())
    return refuse(req, fmt::format("node \"{}\" can not create pods that reference {}", node, resource));
  return {};
}

outcome check_pod_status(const request& req, std::string_view node) {
  if (req.what != operation::update || !req.old || !req.object)
    return refuse(req, fmt::format("unexpected operation \"{}\"", word(req.what)));
  if (node_of(req.old) != node)
    return refuse(
        req, fmt::format("node \"{}\" can only update pod status for pods with spec.nodeName set to itself", node));
  if (!same_at(*req.object, *req.old, {"metadata", "labels"}))
    return refuse(req, fmt::format("node \"{}\" cannot update labels through pod status", node));
  if (!same_at(*req.object, *req.old, {"status", "resourceClaimStatuses"}))
    return refuse(req, fmt::format("node \"{}\" cannot update resource claim statues", node));
  if (!same_at(*req.object, *req.old, {"status", "extendedResourceClaimStatus"}))
    return refuse(req, fmt::format("node \"{}\" cannot update extended resource claim status", node));
  if (!same_at(*req.object, *req.old, {"status", "nodeAllocatableResourceClaimStatuses"}))
    return refuse(req, fmt::format("node \"{}\" cannot update node allocatable resource claim statuses", node));
  return {};
}

outcome check_pod(const request& req, const lookup& view, std::string_view node) {
  if (req.subresource == "status") return check_pod_status(req, node);
  if (req.subresource == "eviction") {
    auto pod = view.find(types::pods, {req.ns, req.name});
    if (!pod) return api::failure(api::not_found({"", "pods"}, req.name));
    if (node_of(*pod) != node)
      return refuse(req, fmt::format("node {} can only evict pods with spec.nodeName set to itself", node));
    return {};
  }
  if (!req.subresource.empty())
    return refuse(req, fmt::format("unexpected pod subresource \"{}\", only 'status' and 'eviction' are allowed",
                                   req.subresource));
  if (req.what == operation::create) return check_new_pod(req, view, node);
  if (req.what == operation::remove) {
    if (req.old && node_of(req.old) != node)
      return refuse(req, fmt::format("node \"{}\" can only delete pods with spec.nodeName set to itself", node));
    return {};
  }
  return refuse(req, fmt::format("unexpected operation \"{}\", node \"{}\" can only create and delete mirror pods",
                                 word(req.what), node));
}

/// The name of the URL, or of a new object.
std::string_view asked_name(const request& req) {
  return req.name.empty() && req.object ? api::string_at(*req.object, {"metadata", "name"})
                                        : std::string_view(req.name);
}

/// Reserved labels that the request sets, changes or removes.
std::vector<std::string> changed_labels(corev1::node now, corev1::node old) {
  std::vector<std::string> out;
  for (const auto [key, value] : now.labels())
    if (is_restricted_node_label(key) && old.labels().find(key) != value) out.emplace_back(key);
  for (const auto [key, value] : old.labels())
    if (is_restricted_node_label(key) && !now.labels().contains(key)) out.emplace_back(key);
  std::sort(out.begin(), out.end());
  return out;
}

outcome check_node(const request& req, std::string_view node) {
  auto name = asked_name(req);
  if (name != node) return refuse(req, fmt::format("node \"{}\" is not allowed to modify node \"{}\"", node, name));
  if (!req.object) return {};
  auto* source = api::find(*req.object, {"spec", "configSource"});
  bool configured = source && !source->is_null();
  auto labels = changed_labels(*req.object, req.what == operation::update ? req.old : nullptr);
  if (req.what == operation::create) {
    if (configured)
      return refuse(req, fmt::format("node \"{}\" is not allowed to create pods with a non-nil configSource", node));
    if (!labels.empty())
      return refuse(req, fmt::format("node \"{}\" is not allowed to set the following labels: {}", node,
                                     fmt::join(labels, ", ")));
    return {};
  }
  if (req.what != operation::update || !req.old) return {};
  if (configured &&
      !schema::equal_at(schema::builtin_type("core.v1.Node"), *req.object, *req.old, {"spec", "configSource"}))
    return refuse(req,
                  fmt::format("node \"{}\" is not allowed to update configSource to a new non-nil configSource", node));
  if (!same_at(*req.object, *req.old, {"spec", "taints"}))
    return refuse(req, fmt::format("node \"{}\" is not allowed to modify taints", node));
  if (!labels.empty()) return refuse(req, fmt::format("is not allowed to modify labels: {}", fmt::join(labels, ", ")));
  if (!same_at(*req.object, *req.old, {"metadata", "ownerReferences"}))
    return refuse(req, fmt::format("node \"{}\" is not allowed to modify ownerReferences", node));
  return {};
}

/// Of a claim a kubelet reports how far it has grown the volume.
outcome check_claim(const request& req, std::string_view node) {
  if (req.subresource != "status") return refuse(req, "may only update PVC status");
  if (req.what != operation::update || !req.old || !req.object)
    return refuse(req, fmt::format("unexpected operation \"{}\"", word(req.what)));
  auto stripped = [](const json::object& claim) {
    json::object out = claim;
    api::erase_at(out, {"metadata", "resourceVersion"});
    api::erase_at(out, {"metadata", "managedFields"});
    for (auto field : {"capacity", "conditions", "allocatedResourceStatuses", "allocatedResources"})
      api::erase_at(out, {"status", field});
    return out;
  };
  auto now = stripped(*req.object), before = stripped(*req.old);
  const auto& type = schema::builtin_type("core.v1.PersistentVolumeClaim");
  if (schema::equal(type, now, before)) return {};
  std::vector<std::string_view> fields;
  for (std::string_view field : {"metadata", "spec", "status"})
    if (!schema::equal_at(type, now, before, {field})) fields.push_back(field);
  return refuse(req, fmt::format("node \"{}\" is not allowed to update fields other than status.capacity and "
                                 "status.conditions: {}",
                                 node, fmt::join(fields, ", ")));
}

outcome check_lease(const request& req, std::string_view node) {
  if (req.ns != "kube-node-lease")
    return refuse(req, "can only access leases in the \"kube-node-lease\" system namespace");
  if (asked_name(req) != node)
    return refuse(req, "can only access node lease with the same name as the requesting node");
  return {};
}

outcome check_token(const request& req, const lookup& view, std::string_view node) {
  if (!req.object) return {};
  const auto bound = authenticationv1::token_request(req.object).spec().bound_object_ref();
  if (bound.api_version() != "v1" || bound.kind() != "Pod" || bound.name().empty())
    return refuse(req, "node requested token not bound to a pod");
  auto uid = bound.uid();
  if (uid.empty()) return refuse(req, "node requested token with a pod binding without a uid");
  auto pod = view.find(types::pods, {req.ns, std::string(bound.name())});
  if (!pod) return api::failure(api::not_found({"", "pods"}, bound.name()));
  if (pod->uid() != uid)
    return refuse(req, fmt::format("the UID in the bound object reference ({}) does not match the UID in record. The "
                                   "object might have been deleted and then recreated",
                                   uid));
  if (node_of(*pod) != node) return refuse(req, "node requested token bound to a pod scheduled on a different node");
  return check_token_audience(req, view, *pod);
}

} // namespace

bool is_restricted_node_label(std::string_view label) {
  auto slash = label.find('/');
  if (slash == std::string_view::npos) return false;
  auto domain = label.substr(0, slash);
  auto within = [&](std::string_view parent) {
    return domain == parent || (domain.size() > parent.size() && domain.ends_with(parent) &&
                                domain[domain.size() - parent.size() - 1] == '.');
  };
  if (within("node-restriction.kubernetes.io")) return true;
  if (!within("kubernetes.io") && !within("k8s.io")) return false;
  if (within("kubelet.kubernetes.io") || within("node.kubernetes.io")) return false;
  for (std::string_view allowed :
       {"kubernetes.io/hostname", "kubernetes.io/arch", "kubernetes.io/os", "beta.kubernetes.io/arch",
        "beta.kubernetes.io/os", "beta.kubernetes.io/instance-type", "node.kubernetes.io/instance-type",
        "topology.kubernetes.io/zone", "topology.kubernetes.io/region", "failure-domain.beta.kubernetes.io/zone",
        "failure-domain.beta.kubernetes.io/region"})
    if (label == allowed) return false;
  return true;
}

void find_restricted(const request& req, references& out) {
  auto node = asking_node(req.by);
  if (!node || node->empty() || !req.object) return;
  if (!req.resource.group.empty()) return find_certificate_subjects(req, out);
  auto& resource = req.resource.resource;
  if (creates(req, types::pods)) out.push_back({types::nodes, {"", std::string(*node)}});
  if (resource == "pods" && req.subresource == "eviction") out.push_back({types::pods, {req.ns, req.name}});
  if (resource != "serviceaccounts" || req.subresource != "token") return;
  auto name = api::string_at(*req.object, {"spec", "boundObjectRef", "name"});
  if (!name.empty()) out.push_back({types::pods, {req.ns, std::string(name)}});
}

outcome restrict_node(const request& req, const lookup& view) {
  auto asking = asking_node(req.by);
  if (!asking) return {};
  auto node = *asking;
  if (node.empty()) return refuse(req, fmt::format("could not determine node from user \"{}\"", req.by.name));
  auto& [group, resource] = req.resource;
  if (group.empty()) {
    if (resource == "pods") return check_pod(req, view, node);
    if (resource == "nodes") return check_node(req, node);
    if (resource == "persistentvolumeclaims") return check_claim(req, node);
    if (resource == "serviceaccounts" && req.subresource == "token") return check_token(req, view, node);
  }
  if (req.resource == trust::pod_requests_type) return check_certificate_subjects(req, view, node);
  if (group == "certificates.k8s.io" && resource == "certificatesigningrequests")
    return check_node_signing_request(req, node);
  if (group == "coordination.k8s.io" && resource == "leases") return check_lease(req, node);
  if (group == "storage.k8s.io" && resource == "csinodes" && asked_name(req) != node)
    return refuse(req, "can only access CSINode with the same name as the requesting node");
  if (group == "resource.k8s.io" && resource == "resourceslices" && req.what == operation::create &&
      node_of(req.object) != node)
    return refuse(req, "can only create ResourceSlice with the same NodeName as the requesting node");
  if (group == "resource.k8s.io" && resource == "resourceslices" && req.what == operation::remove && req.old &&
      node_of(req.old) != node)
    return refuse(req, "can only delete ResourceSlice with the same NodeName as the requesting node");
  return {};
}

} // namespace troupe::policies::admission
