#include "policies/apiserver/admission/pod_certificate_request.hpp"
#include "policies/api/pod_certificates.hpp"
#include "policies/api/pod_references.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::policies::admission {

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

} // namespace troupe::policies::admission
