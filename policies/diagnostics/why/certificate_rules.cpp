#include "policies/api/trust_anchors.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/references.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <ctime>
#include <fmt/format.h>
#include <memory>
#include <openssl/err.h>
#include <openssl/x509v3.h>

namespace troupe::policies::inspection {

namespace {

using x509_ptr = std::unique_ptr<X509, decltype(&X509_free)>;

std::vector<trust::pem_block> pem_blocks_at(const api::json::object& secret, std::string_view key) {
  return trust::parse_pem(text::decode_base64(api::string_at(secret, {"data", key})).value_or(""));
}

x509_ptr leaf_certificate(const api::json::object& secret) {
  for (const auto& block : pem_blocks_at(secret, "tls.crt")) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(block.der.data());
    if (block.type == "CERTIFICATE") return {d2i_X509(nullptr, &bytes, std::ssize(block.der)), X509_free};
  }
  return {nullptr, X509_free};
}

bool has_key_of(const api::json::object& secret, const X509& certificate) {
  return std::ranges::any_of(pem_blocks_at(secret, "tls.key"), [&](const trust::pem_block& block) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(block.der.data());
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
        d2i_AutoPrivateKey(nullptr, &bytes, std::ssize(block.der)), EVP_PKEY_free);
    return key && X509_check_private_key(&certificate, key.get()) == 1;
  });
}

/// The result has whole seconds, because certificates that never expire have the year 9999.
std::chrono::sys_seconds certificate_time(const ASN1_TIME* time) {
  std::tm parts{};
  return std::chrono::sys_seconds(std::chrono::seconds(ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0));
}

std::vector<std::string> alternative_names(const X509& certificate) {
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  constexpr int listed_max = 10;
  std::vector<std::string> out;
  for (int i = 0; i < std::min(sk_GENERAL_NAME_num(names.get()), listed_max); ++i)
    if (const auto* name = sk_GENERAL_NAME_value(names.get(), i); name->type == GEN_DNS)
      out.emplace_back(name->d.dNSName->data, name->d.dNSName->data + name->d.dNSName->length);
  return out;
}

void check_validity(findings& out, const X509& certificate, const std::string& secret) {
  const auto now = std::chrono::floor<std::chrono::seconds>(out.now);
  const auto from = certificate_time(X509_get0_notBefore(&certificate));
  const auto until = certificate_time(X509_get0_notAfter(&certificate));
  const auto report = [&](std::string_view code, std::string_view verb, std::chrono::sys_seconds time) {
    out.add({"the certificate in " + secret, out.now}, code,
            fmt::format("the certificate in {} {} {}", secret, verb, api::format_time(time)));
  };
  if (until < now)
    report(codes::certificate_expired, "expired at", until);
  else if (from > now)
    report(codes::certificate_not_yet_valid, "is not valid before", from);
  else if (until - now < std::min<std::chrono::seconds>((until - from) / 10, std::chrono::days(14)))
    report(codes::certificate_expires_soon, "expires at", until);
}

void check_served(findings& out, const api::json::object& secret, const std::vector<std::string_view>& hosts) {
  const auto name = name_of(secret);
  const auto certificate = leaf_certificate(secret);
  if (!certificate)
    return out.add(current_observation("data", secret, out.now), codes::invalid_certificate,
                   name + " has no PEM certificate in the key tls.crt");
  if (!has_key_of(secret, *certificate))
    out.add(current_observation("data", secret, out.now), codes::invalid_certificate,
            fmt::format("tls.key of {} is not the private key of its certificate", name));
  check_validity(out, *certificate, name);
  for (const auto host : hosts)
    if (!host.starts_with('*') && X509_check_host(certificate.get(), host.data(), host.size(), 0, nullptr) != 1)
      out.add(current_observation("data", secret, out.now), codes::certificate_name_mismatch,
              fmt::format("the certificate in {} is not valid for {}; its DNS names are: {}", name, host,
                          or_default(text::join(alternative_names(*certificate), ", "), "none")));
}

/// If no certificate is for a host that has a rule, one of the two has a typo.
void check_tls_hosts(findings& out, const std::vector<certificate_use>& uses) {
  const auto has_certificate = [&](networkingv1::ingress_rule rule) {
    const auto matches = [host = rule.host()](std::string_view listed) {
      return listed == host || (listed.starts_with('*') && host.ends_with(listed.substr(1))) ||
             (host.starts_with('*') && listed.ends_with(host.substr(1)));
    };
    return rule.host().empty() || std::ranges::any_of(uses, [&](const certificate_use& use) {
             return use.hosts.empty() || std::ranges::any_of(use.hosts, matches);
           });
  };
  const auto rules = networkingv1::ingress(out.subject.object).spec().rules();
  const bool serves_one = std::ranges::any_of(rules, has_certificate);
  for (const auto rule : rules)
    if (!has_certificate(rule))
      out.add_detailed(out.spec(), codes::no_certificate, serves_one ? harmless : "",
                       fmt::format("spec.tls does not list the host {}", rule.host()));
}

} // namespace

void check_certificates(findings& out) {
  const auto& e = out.subject;
  const auto kind = known_kind(e.object);
  const auto uses = certificates_of(e.object);
  for (const auto& use : uses)
    if (const auto* secret = find_referenced(e, "Secret", use.secret, use.ns)) check_served(out, *secret, use.hosts);
  if (kind == "Ingress" && !uses.empty()) check_tls_hosts(out, uses);
  if (kind == "Secret" && api::string_at(e.object, {"type"}) == "kubernetes.io/tls") check_served(out, e.object, {});
  // Some applications fill their own Secret, so an empty one is not an error.
  for (const auto& each : e.referenced)
    if (kind == "Pod" && known_kind(each) == "Secret")
      if (const auto certificate = leaf_certificate(each)) check_validity(out, *certificate, name_of(each));
  ERR_clear_error();
}

} // namespace troupe::policies::inspection
