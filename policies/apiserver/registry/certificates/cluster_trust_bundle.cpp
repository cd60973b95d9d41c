#include "policies/api/trust_anchors.hpp"
#include "policies/api/views/certificates_v1.hpp"
#include "policies/apiserver/fields/certificates_v1.hpp"
#include "policies/apiserver/registry/certificates/signer_names.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>

namespace troupe::policies::kinds {

namespace {

void check_anchors(report& out, const string_field& at) {
  constexpr std::size_t bytes_max = 1 << 20;
  const auto pem = *at;
  if (pem.size() > bytes_max) return out.too_long(at, bytes_max);
  const auto reject = [&](const std::string& reason) { out.invalid(at, "<value omitted>", reason); };
  const auto blocks = trust::parse_pem(pem);
  if (blocks.empty()) return reject("at least one trust anchor must be provided");
  const auto earlier_errors = out.size();
  std::map<std::string_view, std::vector<std::size_t>> positions;
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    if (const auto valid = trust::check_anchor(blocks[i]); !valid) reject(fmt::format("entry {} {}", i, valid.error()));
    positions[blocks[i].der].push_back(i);
  }
  if (out.size() > earlier_errors) return;
  for (const auto& [der, indices] : positions)
    if (indices.size() > 1) reject(fmt::format("duplicate trust anchor (indices [{}])", fmt::join(indices, " ")));
}

void check_trust_bundle(report& out, const json::object& body) {
  const auto bundle = certificatesv1::cluster_trust_bundle_field(body);
  const auto name = bundle.metadata().name(), signer = bundle.spec().signer_name(), pem = bundle.spec().trust_bundle();
  if (!name.empty()) out.invalid(name, is_trust_bundle_name(*name, *signer));
  if (!signer.empty()) check_signer(out, signer, *signer);
  // A stored bundle stays valid if a later parser is stricter.
  if (!out.updates() || pem != certificatesv1::cluster_trust_bundle(out.before()).spec().trust_bundle())
    check_anchors(out, pem);
}

void check_trust_bundle_update(report& out, const json::object& body, const json::object& old) {
  const auto signer = certificatesv1::cluster_trust_bundle_field(body).spec().signer_name();
  if (signer != certificatesv1::cluster_trust_bundle(old).spec().signer_name()) out.invalid(signer, immutable);
}

constexpr column trust_bundle_columns[] = {
    name_column,
    {"SignerName", "string", "", 0, "Signer that the trust anchors belong to.",
     [](const row& r) { return text_or(r.body, {"spec", "signerName"}, "<none>"); }},
};

} // namespace

kind cluster_trust_bundle_kind() {
  return {.valid = {.always = check_trust_bundle, .update = check_trust_bundle_update, .name = is_path_segment},
          .columns = table_columns<trust_bundle_columns>};
}

} // namespace troupe::policies::kinds
