#include "policies/kubelet/volumes/trust_bundle_files.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/kubelet/volumes/volume_usage.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <random>
#include <set>

namespace troupe::policies::node {

namespace {

error_or<std::vector<api::object_ptr>> select_bundles(corev1::cluster_trust_bundle_projection source,
                                                      const api::object_table& bundles) {
  std::vector<api::object_ptr> out;
  const bool optional = source.optional().value_or(false);
  if (const auto name = source.name()) {
    if (auto bundle = bundles.find({"", std::string(*name)})) out.push_back(std::move(bundle));
    if (out.empty() && !optional) return failure(fmt::format("clustertrustbundle \"{}\" not found", *name));
    return out;
  }
  const auto selector = api::label_selector::from(source.label_selector());
  if (!selector) return failure("the labelSelector of a clusterTrustBundle source is invalid");
  for (const auto& bundle : bundles)
    if (api::string_at(bundle->spec(), {"signerName"}) == source.signer_name() && selector->matches(bundle->labels()))
      out.push_back(bundle);
  if (out.empty() && !optional)
    return failure("combination of signerName and labelSelector matched zero ClusterTrustBundles");
  return out;
}

/// The order differs between pods, so that applications cannot come to depend on it.
std::string merged_anchors(const std::vector<api::object_ptr>& bundles, std::string_view pod_uid) {
  std::set<std::string> anchors;
  for (const auto& bundle : bundles)
    for (auto& block : trust::parse_pem(api::string_at(bundle->spec(), {"trustBundle"})))
      anchors.insert(std::move(block.der));
  std::vector<std::string_view> shuffled(anchors.begin(), anchors.end());
  std::seed_seq seed(pod_uid.begin(), pod_uid.end());
  std::shuffle(shuffled.begin(), shuffled.end(), std::minstd_rand(seed));
  std::string out;
  for (const auto der : shuffled)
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

api::json::value bundles_to_save(corev1::pod pod, const api::object_table& bundles) {
  constexpr std::size_t bytes_max = 256 << 10;
  api::object_table used;
  for (const auto volume : pod.spec().volumes())
    for (const auto each : volume.projected().sources())
      if (const auto source = each.cluster_trust_bundle())
        for (const auto& bundle : select_bundles(source, bundles).value_or(std::vector<api::object_ptr>()))
          used.put(bundle);
  api::json::array out;
  std::size_t bytes = 0;
  for (const auto& bundle : used) {
    const api::json::object metadata{{"name", bundle->name()},
                                     {"labels", api::object_view(*bundle).labels().document()}};
    out.push_back(api::json::object{{"metadata", metadata}, {"spec", bundle->spec()}});
    bytes += api::json::serialize(out.back()).size();
    if (bytes > bytes_max) return nullptr;
  }
  return out;
}

std::optional<api::object_table> saved_bundles(const api::json::value& saved) {
  if (!saved.is_array()) return {};
  api::object_table out;
  for (const auto& each : saved.get_array())
    if (each.is_object()) out.put(api::object::make(each.get_object()));
  return out;
}

error_or<> fill_trust_bundles(volume_files& files, corev1::volume volume, const api::object_table& bundles,
                              std::size_t bytes_max, std::string_view pod_uid) {
  std::size_t bytes = 0;
  for (const auto& [path, file] : files)
    bytes += cost_of_file(path, file.bytes);
  for (const auto each : volume.projected().sources()) {
    const auto source = each.cluster_trust_bundle();
    if (!source) continue;
    const auto selected = select_bundles(source, bundles);
    if (!selected) return tl::unexpected(selected.error());
    auto& file = files[clean_path(source.path())];
    file.bytes = merged_anchors(*selected, pod_uid);
    bytes += file.bytes.size();
    if (bytes > bytes_max) return failure(std::string(volume_content_error));
  }
  return {};
}

} // namespace troupe::policies::node
