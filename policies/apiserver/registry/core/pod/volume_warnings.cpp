#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/warnings/parts.hpp"
#include <array>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace troupe::policies::warnings {

namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 9> old_sources{{
    {"photonPersistentDisk", "deprecated in v1.11, non-functional in v1.16+"},
    {"gitRepo", "deprecated in v1.11, and disabled by default in v1.33+"},
    {"scaleIO", "deprecated in v1.16, non-functional in v1.22+"},
    {"flocker", "deprecated in v1.22, non-functional in v1.25+"},
    {"storageos", "deprecated in v1.22, non-functional in v1.25+"},
    {"quobyte", "deprecated in v1.22, non-functional in v1.25+"},
    {"glusterfs", "deprecated in v1.25, non-functional in v1.26+"},
    {"cephfs", "deprecated in v1.28, non-functional in v1.31+"},
    {"rbd", "deprecated in v1.28, non-functional in v1.31+"},
}};

/// A file of a volume, and what puts it there.
struct volume_file {
  std::string_view path, kind;
  std::optional<std::string_view> name;

  [[nodiscard]] std::string text() const {
    if (kind.empty()) return fmt::format("\"{}\"", path);
    return name ? fmt::format(R"("{}" ({} "{}"))", path, kind, *name) : fmt::format("\"{}\" ({})", path, kind);
  }
};
using volume_files = std::vector<volume_file>;

void add_items(volume_files& out, const auto& items, std::string_view kind = {},
               std::optional<std::string_view> name = {}) {
  for (const auto& item : items)
    out.push_back({*item.path(), kind, name});
}

void add_projection(volume_files& out, const corev1::volume_projection_field& source) {
  if (const auto map = source.config_map()) return add_items(out, map.items(), "ConfigMap", *map.name());
  if (const auto secret = source.secret()) return add_items(out, secret.items(), "Secret", *secret.name());
  if (const auto downward = source.downward_api()) return add_items(out, downward.items(), "DownwardAPI");
  if (const auto token = source.service_account_token())
    return out.push_back({*token.path(), "ServiceAccountToken", {}});
  if (const auto bundle = source.cluster_trust_bundle())
    return out.push_back(
        {*bundle.path(), "ClusterTrustBundle", bundle.name().raw() ? *bundle.name() : *bundle.signer_name()});
  const auto certificate = source.pod_certificate();
  for (auto [path, kind] : {std::pair{*certificate.certificate_chain_path(), "PodCertificate chain"},
                            {*certificate.key_path(), "PodCertificate key"},
                            {*certificate.credential_bundle_path(), "PodCertificate credential bundle"}})
    if (!path.empty()) out.push_back({path, kind, {}});
}

using file_positions = std::multimap<std::string_view, std::size_t>;

/// The positions of the files that are at `path`, above it or below it.
std::set<std::size_t> overlapping(const file_positions& files, std::string_view path) {
  std::set<std::size_t> out;
  for (std::size_t end = 1; end <= path.size(); ++end)
    if (end == path.size() || path[end] == '/')
      for (auto [at, last] = files.equal_range(path.substr(0, end)); at != last; ++at)
        out.insert(at->second);
  const auto directory = std::string(path) + '/';
  for (auto at = files.lower_bound(directory); at != files.end() && at->first.starts_with(directory); ++at)
    out.insert(at->second);
  return out;
}

void compare(texts& out, volume_files files, std::string_view volume, std::string_view what) {
  // A response has room for fewer warnings than this, and no file has a longer path.
  constexpr std::size_t warnings_max = 128, path_bytes_max = 4096;
  file_positions earlier;
  for (std::size_t i = 0; i < files.size(); ++i) {
    auto& path = files[i].path;
    while (path.ends_with('/'))
      path.remove_suffix(1);
    if (path.empty() || path.size() > path_bytes_max) continue;
    for (auto k : overlapping(earlier, path)) {
      if (out.size() >= warnings_max) return;
      out.push_back(fmt::format("volume \"{}\" ({}): overlapping paths: {} with {}", volume, what, files[i].text(),
                                files[k].text()));
    }
    earlier.emplace(path, i);
  }
}

} // namespace

void about_volume_paths(texts& out, const json::object& document) {
  const corev1::volume_field volume(document);
  const auto name = *volume.name();
  volume_files files;
  std::string what;
  if (const auto map = volume.config_map()) {
    add_items(files, map.items());
    what = fmt::format("ConfigMap \"{}\"", *map.name());
  } else if (const auto secret = volume.secret()) {
    add_items(files, secret.items());
    what = fmt::format("Secret \"{}\"", *secret.secret_name());
  } else if (const auto downward = volume.downward_api()) {
    add_items(files, downward.items());
    what = "DownwardAPI";
  } else {
    for (const auto& source : volume.projected().sources()) {
      if (source.document().empty())
        out.push_back(fmt::format("volume \"{}\" (Projected) has no sources provided", name));
      add_projection(files, source);
    }
    what = "Projected";
  }
  if (files.size() > 1) compare(out, std::move(files), name, what);
}

void about_volumes(texts& out, const field_path& at, const json::array& volumes) {
  for (const auto& [one, volume] : objects_in(at, &volumes)) {
    for (auto& [name, text] : old_sources)
      if (!validation::absent(volume, name)) say(out, one / (name == "storageos" ? "storageOS" : name), text);
    if (const auto claim = corev1::volume_field(one, volume).ephemeral().volume_claim_template().spec())
      about_claim(out, claim, claim.document());
  }
  for (const auto& volume : objects_in(&volumes))
    about_volume_paths(out, volume);
}

} // namespace troupe::policies::warnings
