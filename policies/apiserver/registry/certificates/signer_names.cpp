#include "policies/apiserver/registry/certificates/signer_names.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

/// Reports only the first invalid label.
void check_labels_of(report& out, const field_path& at, std::string_view part, name_rule rule) {
  for (const auto label : text::split(part, '.')) {
    auto wrong = rule(label);
    for (auto& why : wrong)
      out.invalid(at, part, fmt::format("validating label {}: {}", shown(label), why));
    if (!wrong.empty()) return;
  }
}

} // namespace

void check_signer(report& out, const field_path& at, std::string_view name) {
  constexpr std::size_t domain_bytes_max = 253, path_bytes_max = 253 + 63 + 1;
  if (name.empty()) return out.required(at);
  if (std::count(name.begin(), name.end(), '/') != 1)
    return out.invalid(at, name, "must be a fully qualified domain and path of the form 'example.com/signer-name'");
  auto slash = name.find('/');
  auto domain = name.substr(0, slash);
  if (domain.size() > domain_bytes_max) out.too_long(at, domain_bytes_max);
  check_labels_of(out, at, domain, is_dns_label);
  if (domain.find('.') == domain.npos)
    out.invalid(at, domain, "should be a domain with at least two segments separated by dots");
  check_labels_of(out, at, name.substr(slash + 1), is_dns_subdomain);
  constexpr std::size_t bytes_max = domain_bytes_max + path_bytes_max + 1;
  if (name.size() > bytes_max) out.too_long(at, bytes_max);
}

messages is_trust_bundle_name(std::string_view name, std::string_view signer) {
  if (signer.empty() && name.find(':') != name.npos)
    return {"ClusterTrustBundle without signer name must not have \":\" in its name"};
  const auto prefix = signer.empty() ? std::string() : text::replace_all(signer, "/", ":") + ":";
  if (!name.starts_with(prefix))
    return {fmt::format("ClusterTrustBundle for signerName {} must be named with prefix {}", signer, prefix)};
  return is_dns_subdomain(name.substr(prefix.size()));
}

std::int64_t pod_certificate_seconds_max(std::string_view signer) {
  constexpr std::int64_t day = 86400;
  const auto domain = signer.substr(0, signer.find('/'));
  return domain == "kubernetes.io" || domain.ends_with(".kubernetes.io") ? day : 91 * day;
}

void check_signer_annotations(report& out, const field_path& at, const json::object* annotations) {
  if (!annotations) return;
  check_annotations(out, at, annotations);
  for (const auto& each : *annotations)
    if (const std::string_view key = each.key(); key.find('/') == key.npos)
      out.invalid(at, key, R"(must be a domain-prefixed key (such as "acme.io/foo"))");
}

} // namespace troupe::policies::validation
