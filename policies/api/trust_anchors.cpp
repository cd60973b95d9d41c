#include "policies/api/trust_anchors.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <memory>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace troupe::policies::trust {

api::json::object serving_bundle(std::string_view pem) {
  using api::json::object;
  const auto name = "kubernetes.io:kube-apiserver-serving:" + troupe::text::sha256_hex(pem).substr(0, 24);
  return {{"apiVersion", "certificates.k8s.io/v1beta1"},
          {"kind", "ClusterTrustBundle"},
          {"metadata", object{{"name", name}}},
          {"spec", object{{"signerName", serving_signer}, {"trustBundle", pem}}}};
}

std::vector<pem_block> parse_pem(std::string_view pem) {
  std::vector<pem_block> out;
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                        BIO_free);
  // A failed read also consumes input. The comparison ends the loop if one ever does not.
  for (auto before = pem.size() + 1; input && BIO_ctrl_pending(input.get()) < before;) {
    before = BIO_ctrl_pending(input.get());
    char *type = nullptr, *headers = nullptr;
    unsigned char* der = nullptr;
    long size = 0;
    if (PEM_read_bio(input.get(), &type, &headers, &der, &size) != 1) continue;
    out.push_back({type, *headers != '\0', std::string(der, der + size)});
    OPENSSL_free(type);
    OPENSSL_free(headers);
    OPENSSL_free(der);
  }
  ERR_clear_error();
  return out;
}

std::string encode_pem(std::string_view type, std::string_view content) {
  constexpr std::size_t line_bytes = 48;
  std::string out = "-----BEGIN " + std::string(type) + "-----\n";
  for (std::size_t at = 0; at < content.size(); at += line_bytes)
    out.append(troupe::text::encode_base64(content.substr(at, line_bytes))).push_back('\n');
  return out.append("-----END ").append(type).append("-----\n");
}

std::string certificate_pem(std::string_view der) { return encode_pem("CERTIFICATE", der); }

std::vector<std::string> certificates_in(std::string_view bundle) {
  std::vector<std::string> out;
  for (const auto& block : parse_pem(bundle))
    if (block.type == "CERTIFICATE") out.push_back(certificate_pem(block.der));
  return out;
}

bool bundles_overlap(std::string_view first, std::string_view second) {
  const auto certificates = certificates_in(first);
  return first == second || std::ranges::find_first_of(certificates, certificates_in(second)) != certificates.end();
}

error_or<> check_anchor(const pem_block& block) {
  if (block.type != "CERTIFICATE") return failure("has bad block type: " + block.type);
  if (block.has_headers) return failure("has PEM block headers");
  const auto* next = reinterpret_cast<const unsigned char*>(block.der.data());
  const auto* const end = next + block.der.size();
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(d2i_X509(nullptr, &next, end - next), X509_free);
  const bool parsed = certificate && next == end;
  const bool is_ca = parsed && (X509_get_extension_flags(certificate.get()) & EXFLAG_CA) != 0;
  ERR_clear_error();
  if (!parsed) return failure("does not parse as X.509");
  return is_ca ? error_or<>() : failure("does not have the CA bit set");
}

} // namespace troupe::policies::trust
