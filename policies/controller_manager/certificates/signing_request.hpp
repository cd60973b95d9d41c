#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <span>
#include <string>
#include <vector>

namespace troupe::policies::controllers {

inline const api::group_resource signing_requests_type{"certificates.k8s.io", "certificatesigningrequests"};
inline constexpr std::string_view kubelet_client_signer = "kubernetes.io/kube-apiserver-client-kubelet";
inline constexpr std::string_view kubelet_serving_signer = "kubernetes.io/kubelet-serving";

/// What the request inside asks for.
struct certificate_wish {
  std::string common_name;
  std::vector<std::string> organizations, dns_names, ip_addresses{};
  std::size_t email_addresses = 0, uris = 0;
};

/// What a certificate may be used for, in the words of X.509: "digitalSignature,keyEncipherment" and "clientAuth".
struct certificate_use {
  std::string usages, extended;
};

/// The keys stay behind these functions. Texts are PEM; errors are sentences.
struct certificate_maker {
  std::function<error_or<certificate_wish>(const std::string& request)> read;
  std::function<error_or<std::string>(const std::string& request, const certificate_use& use, api::duration lifetime)>
      sign;
  /// When a certificate ends; empty if it cannot be read.
  std::function<std::optional<api::time_point>(const std::string& certificate)> end_of;
};

/// Signs an approved CertificateSigningRequest if it is for one of Kubernetes' own signers and asks for nothing that
/// the signer does not give, and says Failed otherwise. Requests go an hour after they were decided, a day after they
/// were made if nobody decides, and when their certificate has ended.
[[nodiscard]] plan plan_signing_request(const api::object_table& requests, const certificate_maker& maker,
                                        const api::object_key& key, api::time_point now);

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
