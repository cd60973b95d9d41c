#include "policies/controller_manager/certificates/node_approval.hpp"
#include "policies/api/views/certificates_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/framework/stock_node.hpp"
#include "policies/text/address.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

step approval_step(const api::object& request, const condition_change& decision, api::time_point now) {
  auto body = editable(request);
  set_condition(api::ensure_object(body, {"status"}), decision, now, update_time::present);
  return update(signing_requests_type, std::move(body), "approval");
}

step requester_may_create(const api::object& request, std::string_view subresource) {
  json::object spec{{"user", certificatesv1::certificate_signing_request(request).spec().username()}};
  for (const auto* field : {"uid", "groups", "extra"})
    if (const auto* value = request.spec().if_contains(field)) spec[field] = *value;
  spec["resourceAttributes"] = json::object{{"verb", "create"},
                                            {"group", signing_requests_type.group},
                                            {"version", "*"},
                                            {"resource", signing_requests_type.resource},
                                            {"subresource", subresource}};
  auto review = create({"authorization.k8s.io", "subjectaccessreviews"},
                       {{"apiVersion", "authorization.k8s.io/v1"}, {"kind", "SubjectAccessReview"}, {"spec", spec}});
  review.what = action::confirm_allowed;
  return review;
}

/// Whether clients may know an API server by this DNS name or IP address.
bool names_api_server(const node_approval_view& view, const std::string& name) {
  if (name == "localhost" || name == "kubernetes" || name.starts_with("kubernetes.default")) return true;
  const auto ip = text::parse_ip(name);
  const auto matches = [&](std::string_view other) {
    if (other.starts_with("*.")) return name.ends_with(text::lower(other.substr(1)));
    return text::iequals(other, name) || (ip && ip == text::parse_ip(other));
  };
  if (std::ranges::any_of(view.reserved.names, matches)) return true;
  for (const auto& member : view.members)
    if (member.control_plane && !member.removed && (matches(member.name) || matches(member.address))) return true;
  for (const auto& each : view.service_cidrs)
    if (ip && strategy::service_cidr_contains(*each, *ip)) return true;
  const auto services = text::parse_cidr(services::item_for(text::family_of(name), view.reserved.service_cidr));
  return ip && (ip->loopback() || ip->unspecified() || ip->maps_ipv4() || (services && services->contains(*ip)));
}

bool reports_address(corev1::node node, const std::string& address) {
  const auto ip = text::parse_ip(address);
  return bool(node.status().addresses().find_if([&](auto own) { return ip && text::parse_ip(own.address()) == ip; }));
}

/// A Node reports its own addresses, so they must also be no other Node's and no API server's.
std::string serving_objection(const node_approval_view& view, const api::object& node, const certificate_wish& wish) {
  for (const auto& name : wish.dns_names)
    if (name != node.name() || names_api_server(view, name))
      return fmt::format("the DNS name {} is not the name of this Node alone", name);
  for (const auto& address : wish.ip_addresses) {
    if (!reports_address(node, address)) return fmt::format("{} is not an address of the Node", address);
    if (names_api_server(view, address)) return fmt::format("{} is an address of an API server or Service", address);
    const auto pods = text::parse_cidr(services::item_for(text::family_of(address), view.reserved.cluster_cidr));
    if (const auto ip = text::parse_ip(address); ip && pods && pods->contains(*ip))
      return fmt::format("{} is an address for pods", address);
    for (const auto& other : view.nodes)
      if (other.get() != &node && (reports_address(*other, address) || other->name() == address))
        return fmt::format("{} is also an address of the Node {}", address, other->name());
  }
  return {};
}

} // namespace

plan plan_node_approval(const node_approval_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  const auto request = view.requests.find(key);
  if (!request || request->deleting()) return out;
  const certificatesv1::certificate_signing_request csr(*request);
  const bool serving = csr.spec().signer_name() == kubelet_serving_signer;
  if (!serving && csr.spec().signer_name() != kubelet_client_signer) return out;
  if (condition(request->status(), "Approved") || condition(request->status(), "Denied")) return out;
  const auto wish = view.maker.read(text::decode_base64(csr.spec().request()).value_or(""));
  if (!wish || !signer_objection(*request, *wish).empty()) return out;

  const auto name = wish->common_name.substr(std::string_view("system:node:").size());
  const auto node = view.nodes.find({"", name});
  const bool own = csr.spec().username() == wish->common_name;
  const bool taken = cluster::is_troupe_node(name, node.get(), view.members);
  if (serving) {
    // A change of the Node plans this request again.
    if (!own || !node || taken) return out;
    if (const auto objection = serving_objection(view, *node, *wish); !objection.empty()) {
      out.events.push_back({request, true, "NotAutoApproved",
                            fmt::format("{}; to approve the request anyway, run 'kubectl certificate approve {}'",
                                        objection, key.name)});
      return out;
    }
  } else if (taken || names_api_server(view, name)) {
    const auto message = fmt::format(
        "the name {} belongs to a Troupe node or an API server; choose another with --hostname-override", name);
    out.then(approval_step(*request, {"Denied", "True", "NodeNameTaken", message}, now));
    return out;
  } else if (own && !node && std::ranges::count(view.members, name, &cluster::node_record::name) > 0) {
    // A Troupe node that asked just before its removal must not get a certificate that outlives it.
    return out;
  }
  out.then(requester_may_create(*request, serving ? "selfnodeserver" : own ? "selfnodeclient" : "nodeclient"));
  out.then(approval_step(*request, {"Approved", "True", "AutoApproved", "Approved after a SubjectAccessReview."}, now));
  out.reason = "approves a kubelet's request";
  return out;
}

} // namespace troupe::policies::controllers
