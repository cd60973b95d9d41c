#include "policies/api/list_index.hpp"
#include "policies/api/views/certificates_v1.hpp"
#include "policies/apiserver/fields/certificates_v1.hpp"
#include "policies/apiserver/registry/certificates/signer_names.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/text/base64.hpp"
#include <set>

namespace troupe::policies::kinds {

namespace {

/// The server records the user who created the request, so that a client cannot claim to be another one.
void note_requester(const admission::user& by, json::object& body) {
  auto& spec = api::ensure_object(body, {"spec"});
  spec["username"] = by.name;
  spec["groups"] = json::array(by.groups.begin(), by.groups.end());
  spec.erase("uid");
  spec.erase("extra");
  if (!by.uid.empty()) spec["uid"] = by.uid;
  if (by.extra.empty()) return;
  auto& extra = spec["extra"].emplace_object();
  for (auto& [key, values] : by.extra)
    extra[key] = json::array(values.begin(), values.end());
}

void update_signing_request(std::string_view subresource, json::object& body, const json::object& old,
                            const context& ctx) {
  take(body, old, "spec");
  if (subresource.empty()) return;
  auto& status = api::ensure_object(body, {"status"});
  // Approving and signing are separate permissions, so neither subresource changes the other's result.
  if (subresource == "approval") take(status, object_or_empty(old, {"status"}), "certificate");
  const api::list_index stored(array_at(old, {"status", "conditions"}), {"type"});
  const std::string now = api::format_time(ctx.now);
  std::set<std::string> decisions{"Approved", "Denied"}; // Each is restored once, even if the request repeats it.
  each(status, "conditions", [&](json::object& entry) {
    const std::string type(string_at(entry, {"type"}));
    const auto* before = stored.find(type);
    if (before && subresource == "status" && decisions.erase(type) > 0) entry = *before;
    const bool same_status = before && same(entry, *before, "status");
    fill_blank(entry, "lastUpdateTime", now);
    fill_blank(entry, "lastTransitionTime", string_at(same_status ? *before : no_object, {"lastTransitionTime"}, now));
  });
}

constexpr std::string_view usages[] = {"any",
                                       "cert sign",
                                       "client auth",
                                       "code signing",
                                       "content commitment",
                                       "crl sign",
                                       "data encipherment",
                                       "decipher only",
                                       "digital signature",
                                       "email protection",
                                       "encipher only",
                                       "ipsec end system",
                                       "ipsec tunnel",
                                       "ipsec user",
                                       "key agreement",
                                       "key encipherment",
                                       "microsoft sgc",
                                       "netscape sgc",
                                       "ocsp signing",
                                       "s/mime",
                                       "server auth",
                                       "signing",
                                       "timestamping"};

/// Whether there is a request in PEM; what it asks for is the signer's concern.
bool holds_request(std::string_view pem) {
  constexpr std::string_view begin = "-----BEGIN CERTIFICATE REQUEST-----", end = "-----END CERTIFICATE REQUEST-----";
  auto first = pem.find("-----BEGIN ");
  return first != pem.npos && pem.substr(first).starts_with(begin) && pem.find(end, first) != pem.npos;
}

void check_signing_request(report& out, const json::object& body) {
  // What a request asks for never changes; one that is there already stays.
  if (out.updates()) return;
  constexpr std::int64_t seconds_min = 600;
  const auto spec = certificatesv1::certificate_signing_request_field(body).spec();
  auto pem = troupe::text::decode_base64(*spec.request());
  if (!pem || !holds_request(*pem))
    out.invalid(spec.request(), spec.request().raw(), "PEM block type must be CERTIFICATE REQUEST");
  if (spec.usages().empty()) out.required(spec.usages());
  for (const auto& usage : spec.usages())
    if (!contains(usages, *usage)) out.not_supported(usage, *usage, usages);
  std::set<std::string_view> seen;
  for (const auto& usage : spec.usages())
    if (!seen.insert(*usage).second) out.duplicate(usage);
  if (const auto signer = spec.signer_name(); signer == "kubernetes.io/legacy-unknown")
    out.invalid(signer, "the legacy signerName is not allowed via this API version");
  else
    check_signer(out, signer, *signer);
  if (spec.expiration_seconds().value_or(seconds_min) < seconds_min)
    out.invalid(spec.expiration_seconds(), "may not specify a duration less than 600 seconds (10 minutes)");
}

string_field issued_certificate(const json::object& body) {
  return certificatesv1::certificate_signing_request_field(body).status().certificate();
}

void check_signing_conditions(report& out, const json::object& body, const json::object& old) {
  auto list = certificatesv1::certificate_signing_request_field(body).status().conditions();
  std::set<std::string_view> seen;
  const bool was_both = condition(old, "Approved") && condition(old, "Denied");
  for (const auto& entry : list) {
    const auto type = *entry.type();
    check_required(out, entry.type());
    if (type == "Approved" || type == "Denied" || type == "Failed")
      check_one_of(out, entry.status(), {"True"});
    else
      check_one_of(out, entry.status(), {"False", "True", "Unknown"});
    auto other = type == "Approved" ? "Denied" : type == "Denied" ? "Approved" : "";
    if (!was_both && *other != '\0' && seen.contains(other))
      out.invalid(list, type, "Approved and Denied conditions are mutually exclusive");
    if (!seen.insert(type).second) out.duplicate(entry.type());
  }
  const auto issued = issued_certificate(body);
  if (issued.empty() || *issued == *issued_certificate(old)) return;
  auto pem = troupe::text::decode_base64(*issued);
  if (!pem || pem->find("-----BEGIN CERTIFICATE-----") == std::string::npos)
    out.invalid(issued, "<certificate data>", "must contain at least one CERTIFICATE PEM block");
}

void check_signing_update(report& out, const json::object& body, const json::object& old) {
  check_signing_conditions(out, body, old);
  for (const std::string_view type : {"Approved", "Denied", "Failed"})
    if (condition(old, type) && !condition(body, type))
      out.forbidden(status_at / "conditions", "updates may not remove a condition of type " + shown(type));
}

void check_signing_status(report& out, const json::object& body, const json::object& old) {
  check_signing_update(out, body, old);
  for (const std::string_view type : {"Approved", "Denied"})
    if (!condition(old, type) && condition(body, type))
      out.forbidden(status_at / "conditions", "updates may not add a condition of type " + shown(type));
  if (const auto issued = issued_certificate(old); !issued.empty() && *issued != *issued_certificate(body))
    out.forbidden(issued, "updates may not modify existing certificate content");
}

json::value request_condition(const row& r) {
  std::string out = condition(r.body, "Denied") ? "Denied" : condition(r.body, "Approved") ? "Approved" : "Pending";
  if (condition(r.body, "Failed")) out += ",Failed";
  if (!issued_certificate(r.body).empty()) out += ",Issued";
  return json::value(out);
}

json::value requested_duration(const row& r) {
  const auto seconds = certificatesv1::certificate_signing_request(r.body).spec().expiration_seconds();
  return json::value(seconds ? api::human_duration(std::chrono::seconds(*seconds)) : "<none>");
}

constexpr column request_columns[] = {
    name_column,
    age_column,
    {"SignerName", "string", "", 0, "Name of the requested signer.",
     cell([](certificatesv1::certificate_signing_request csr) {
       return non_empty_or(csr.spec().signer_name(), "<none>");
     })},
    {"Requestor", "string", "", 0, "User who created the request.",
     cell([](certificatesv1::certificate_signing_request csr) { return csr.spec().username(); })},
    {"RequestedDuration", "string", "", 0, "Requested validity of the certificate.", requested_duration},
    {"Condition", "string", "", 0, "Approval state, and whether a certificate was issued.", request_condition},
};

} // namespace

kind certificate_signing_request_kind() {
  return {.valid = {.always = check_signing_request,
                    .update = check_signing_update,
                    .status = check_signing_status,
                    .name = is_path_segment},
          .prepare = {.update = update_signing_request},
          .sent_by = note_requester,
          .columns = table_columns<request_columns>};
}

} // namespace troupe::policies::kinds
