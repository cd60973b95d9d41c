#include "policies/controller_manager/certificates/signing_request.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/certificates_v1.hpp"
#include "policies/api/views/certificates_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/framework/stock_node.hpp"
#include "policies/text/address.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

namespace troupe::policies::controllers {

namespace {

using request_view = certificatesv1::certificate_signing_request;
using usage_set = std::set<std::string, std::less<>>;

constexpr api::duration longest_life = std::chrono::hours(24 * 365);
constexpr api::duration decided_stays = std::chrono::hours(1), undecided_stays = std::chrono::hours(24);
constexpr std::string_view apiserver_client = "kubernetes.io/kube-apiserver-client",
                           any_use = "kubernetes.io/legacy-unknown";

usage_set usages_of(request_view request) {
  usage_set out;
  for (const auto usage : request.spec().usages())
    out.emplace(usage);
  return out;
}

/// Keys that cannot encrypt do without the usage for it.
bool serves_only(usage_set usages, std::string_view purpose) {
  usages.erase("key encipherment");
  return usages == usage_set{"digital signature", std::string(purpose)};
}

/// Only who joins the cluster gets a certificate by which nodes know each other.
bool is_of_cluster(const certificate_wish& wish) {
  return std::ranges::any_of(wish.organizations, [](auto& o) { return o.starts_with("troupe:"); }) ||
         std::ranges::any_of(wish.dns_names, [](auto& name) { return name.ends_with(".troupe.internal"); });
}

error_or<> check_client_usages(const usage_set& usages) {
  for (auto& usage : usages)
    if (usage != "digital signature" && usage != "key encipherment" && usage != "client auth")
      return failure("invalid usage for client certificate: " + usage);
  return usages.contains("client auth") ? error_or<>()
                                        : failure("missing required usage for client certificate: client auth");
}

error_or<> check_kubelet_request(bool serving, const certificate_wish& wish, const usage_set& usages) {
  std::string_view purpose = serving ? "server auth" : "client auth";
  if (wish.organizations != std::vector<std::string>{"system:nodes"})
    return failure("subject organization is not system:nodes");
  if (serving && wish.dns_names.empty() && wish.ip_addresses.empty())
    return failure("DNS or IP subjectAltName is required");
  if (!serving && !wish.dns_names.empty()) return failure("DNS subjectAltNames are not allowed");
  if (wish.email_addresses > 0) return failure("Email subjectAltNames are not allowed");
  if (!serving && !wish.ip_addresses.empty()) return failure("IP subjectAltNames are not allowed");
  if (wish.uris > 0) return failure("URI subjectAltNames are not allowed");
  if (!wish.common_name.starts_with("system:node:"))
    return failure("subject common name does not begin with system:node:");
  if (serves_only(usages, purpose)) return {};
  return failure(serving ? "usages did not match [digital signature key encipherment server auth]"
                         : "usages did not match [client auth digital signature key encipherment]");
}

/// Why the signer does not give that, in the words of Kubernetes; empty if it does.
error_or<> check_signer_rules(std::string_view signer, const certificate_wish& wish, const usage_set& usages) {
  if (is_of_cluster(wish))
    return failure("certificates for the cluster's own node names are issued only when a node joins");
  if (signer == apiserver_client) return check_client_usages(usages);
  return signer == any_use ? error_or<>() : check_kubelet_request(signer == kubelet_serving_signer, wish, usages);
}

/// Kubernetes' names of usages in those of X.509; what is for authorities is not given.
certificate_use use_of(const usage_set& usages) {
  static const std::map<std::string_view, std::string_view> plain{
      {"signing", "digitalSignature"},          {"digital signature", "digitalSignature"},
      {"content commitment", "nonRepudiation"}, {"key encipherment", "keyEncipherment"},
      {"key agreement", "keyAgreement"},        {"data encipherment", "dataEncipherment"},
      {"encipher only", "encipherOnly"},        {"decipher only", "decipherOnly"}};
  static const std::map<std::string_view, std::string_view> extended{{"any", "anyExtendedKeyUsage"},
                                                                     {"server auth", "serverAuth"},
                                                                     {"client auth", "clientAuth"},
                                                                     {"code signing", "codeSigning"},
                                                                     {"email protection", "emailProtection"},
                                                                     {"s/mime", "emailProtection"},
                                                                     {"ipsec end system", "ipsecEndSystem"},
                                                                     {"ipsec tunnel", "ipsecTunnel"},
                                                                     {"ipsec user", "ipsecUser"},
                                                                     {"timestamping", "timeStamping"},
                                                                     {"ocsp signing", "OCSPSigning"},
                                                                     {"microsoft sgc", "msSGC"},
                                                                     {"netscape sgc", "nsSGC"}};
  auto add = [&](std::string& to, const auto& names, std::string_view usage) {
    auto found = names.find(usage);
    if (found == names.end() || to.find(found->second) != std::string::npos) return;
    to += (to.empty() ? "" : ",") + std::string(found->second);
  };
  certificate_use out;
  for (auto& usage : usages) {
    add(out.usages, plain, usage);
    add(out.extended, extended, usage);
  }
  return out;
}

step failed_request(const api::object& request, const std::string& why, api::time_point now) {
  json::object status(request.status(), json::storage_ptr());
  set_condition(status, {"Failed", "True", "SignerValidationFailure", why}, now, update_time::present);
  return update_status(signing_requests_type, request, std::move(status));
}

api::duration lifetime_of(request_view request) {
  const auto seconds = request.spec().expiration_seconds();
  if (!seconds) return longest_life;
  // Kubernetes' signers issue no certificate for less than ten minutes.
  return std::clamp<api::duration>(std::chrono::seconds(*seconds), std::chrono::minutes(10), longest_life);
}

step signed_request(const api::object& request, const certificate_maker& maker, api::time_point now) {
  const auto spec = request_view(request).spec();
  auto pem = text::decode_base64(spec.request()).value_or("");
  auto wish = maker.read(pem);
  if (!wish) return failed_request(request, "unable to parse csr: " + wish.error().message(), now);
  auto usages = usages_of(request);
  if (auto valid = check_signer_rules(spec.signer_name(), *wish, usages); !valid)
    return failed_request(request, valid.error().message(), now);
  auto certificate = maker.sign(pem, use_of(usages), lifetime_of(request));
  if (!certificate) return failed_request(request, certificate.error().message(), now);
  json::object status(request.status(), json::storage_ptr());
  certificatesv1::certificate_signing_request_status_editor(status).set_certificate(text::encode_base64(*certificate));
  return update_status(signing_requests_type, request, std::move(status));
}

bool has_condition(request_view request, std::string_view type) {
  return bool(api::find_condition(request.status().conditions(), type));
}

/// When nobody needs the request any more.
api::time_point end_of_request(request_view request, const certificate_maker& maker) {
  auto made = request.metadata().creation_timestamp().value_or(api::time_point{});
  auto out = made + undecided_stays;
  for (std::string_view type : {"Approved", "Denied", "Failed"})
    if (const auto condition = api::find_condition(request.status().conditions(), type))
      out = condition.last_update_time().value_or(made) + decided_stays;
  auto certificate = text::decode_base64(request.status().certificate());
  if (certificate && !certificate->empty())
    if (auto end = maker.end_of(*certificate)) out = std::min(out, *end);
  return out;
}

} // namespace

plan plan_signing_request(const api::object_table& requests, const certificate_maker& maker, const api::object_key& key,
                          api::time_point now) {
  plan out;
  auto request = requests.find(key);
  if (!request || request->deleting()) return out;
  if (auto end = end_of_request(*request, maker); end > now) {
    out.look_again_after(end - now);
  } else {
    out.then(remove(signing_requests_type, *request));
    out.reason = "the request is no longer needed";
    return out;
  }
  auto signer = request_view(*request).spec().signer_name();
  bool ours = signer == apiserver_client || signer == kubelet_client_signer || signer == kubelet_serving_signer ||
              signer == any_use;
  if (!ours || !has_condition(*request, "Approved") || has_condition(*request, "Denied") ||
      has_condition(*request, "Failed") || !request_view(*request).status().certificate().empty())
    return out;
  out.then(signed_request(*request, maker, now));
  out.reason = "signs an approved request";
  return out;
}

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
error_or<> check_serving_names(const node_approval_view& view, const api::object& node, const certificate_wish& wish) {
  for (const auto& name : wish.dns_names)
    if (name != node.name() || names_api_server(view, name))
      return failure(fmt::format("the DNS name {} is not the name of this Node alone", name));
  for (const auto& address : wish.ip_addresses) {
    if (!reports_address(node, address)) return failure(fmt::format("{} is not an address of the Node", address));
    if (names_api_server(view, address))
      return failure(fmt::format("{} is an address of an API server or Service", address));
    const auto pods = text::parse_cidr(services::item_for(text::family_of(address), view.reserved.cluster_cidr));
    if (const auto ip = text::parse_ip(address); ip && pods && pods->contains(*ip))
      return failure(fmt::format("{} is an address for pods", address));
    for (const auto& other : view.nodes)
      if (other.get() != &node && (reports_address(*other, address) || other->name() == address))
        return failure(fmt::format("{} is also an address of the Node {}", address, other->name()));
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
  if (!wish || !check_signer_rules(request_view(*request).spec().signer_name(), *wish, usages_of(*request))) return out;

  const auto name = wish->common_name.substr(std::string_view("system:node:").size());
  const auto node = view.nodes.find({"", name});
  const bool own = csr.spec().username() == wish->common_name;
  const bool taken = cluster::is_troupe_node(name, node.get(), view.members);
  if (serving) {
    // A change of the Node plans this request again.
    if (!own || !node || taken) return out;
    if (const auto valid = check_serving_names(view, *node, *wish); !valid) {
      out.events.push_back({request, true, "NotAutoApproved",
                            fmt::format("{}; to approve the request anyway, run 'kubectl certificate approve {}'",
                                        valid.error().message(), key.name)});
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
