#pragma once
#include "policies/controller_manager/certificates/signing_request.hpp"
#include "policies/framework/node_record.hpp"
#include <span>

namespace troupe::policies::controllers {

/// What the certificates of API servers are valid for. They share a CA with kubelets, so no kubelet may claim these.
struct reserved_names {
  std::string service_cidr;
  std::vector<std::string> names; ///< The values of --tls-san
  std::string cluster_cidr{};
};

struct node_approval_view {
  const api::object_table &requests, &nodes, &service_cidrs;
  std::span<const cluster::node_record> members;
  const reserved_names& reserved;
  const certificate_maker& maker;
};

/// Approves the CertificateSigningRequest of a stock kubelet if a SubjectAccessReview allows the requester to create
/// the subresource `nodeclient` (any node's client certificate), `selfnodeclient` or `selfnodeserver` (its own).
///
/// A client certificate for the name of a Troupe node is denied. A serving certificate for anything but the Node's own
/// name and addresses is left to an administrator, with a `NotAutoApproved` event.
[[nodiscard]] plan plan_node_approval(const node_approval_view& view, const api::object_key& key, api::time_point now);

} // namespace troupe::policies::controllers
