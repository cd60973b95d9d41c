#include "policies/kubelet/volumes/trust_bundle_files.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/kubelet/volumes/volume_usage.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::node {

namespace {

or_text<std::vector<api::object_ptr>> select_bundles(corev1::cluster_trust_bundle_projection source,
                                                     const api::object_table& bundles) {
  std::vector<api::object_ptr> out;
  const bool optional = source.optional().value_or(false);
  if (const auto name = source.name()) {
    if (auto bundle = bundles.find({"", std::string(*name)})) out.push_back(std::move(bundle));
    if (out.empty() && !optional) return tl::unexpected(fmt::format("clustertrustbundle \"{}\" not found", *name));
    return out;
  }
  const auto selector = api::label_selector::from(source.label_selector());
  if (!selector) return tl::unexpected(std::string("the labelSelector of a clusterTrustBundle source is invalid"));
  for (const auto& bundle : bundles)
    if (api::string_at(bundle->spec(), {"signerName"}) == source.signer_name() && selector->matches(bundle->labels()))
      out.push_back(bundle);
  if (out.empty() && !optional)
    return tl::unexpected(std::string("combination of signerName and labelSelector matched zero ClusterTrustBundles"));
  return out;
}

std::string merged_anchors(const std::vector<api::object_ptr>& bundles) {
  std::set<std::string> anchors;
  for (const auto& bundle : bundles)
    for (auto& block : trust::parse_pem(api::string_at(bundle->spec(), {"trustBundle"})))
      anchors.insert(std::move(block.der));
  std::string out;
  for (const auto& der : anchors)
    out += trust::certificate_pem(der);
  return out;
}

} // namespace

bool uses_trust_bundles(corev1::pod pod) {
  for (const auto volume : pod.spec().volumes())
    for (const auto source : volume.projected().sources())
      if (source.cluster_trust_bundle()) return true;
  return false;
}

or_text<void> fill_trust_bundles(volume_files& files, corev1::volume volume, const api::object_table& bundles,
                                 std::size_t bytes_max) {
  std::size_t bytes = 0;
  for (const auto& [path, file] : files)
    bytes += cost_of_file(path, file.bytes);
  for (const auto each : volume.projected().sources()) {
    const auto source = each.cluster_trust_bundle();
    if (!source) continue;
    const auto selected = select_bundles(source, bundles);
    if (!selected) return tl::unexpected(selected.error());
    auto& file = files[clean_path(source.path())];
    file.bytes = merged_anchors(*selected);
    bytes += file.bytes.size();
    if (bytes > bytes_max) return tl::unexpected(std::string(volume_content_error));
  }
  return {};
}

} // namespace troupe::policies::node
